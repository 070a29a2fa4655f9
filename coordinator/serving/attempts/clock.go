package attempts

import (
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// newestAnswerTime returns the value of wire.AppendAttempts.After for a request. The value is the time of the student's newest
// answer, or 0 if every attempt in the request has its own time.
func (h *history) newestAnswerTime(request []wire.Attempt, now time.Time) (int64, error) {
	hasUntimed := slices.ContainsFunc(request, func(a wire.Attempt) bool { return a.Time == 0 })
	if !hasUntimed {
		return 0, nil
	}
	if h.summary.Corrections == 0 || h.summary.Newest <= now.UnixMicro() {
		return h.summary.Newest, nil
	}
	// h.summary.Newest may come from an answer whose time was later corrected, so recompute it from the current times.
	times := map[uint64]int64{} // by Seq
	err := h.visit(0, h.total(), func(e entry) {
		delete(times, e.Corrects)
		times[e.Seq] = e.Time
	})
	newest := int64(0)
	for _, t := range times {
		if value.IsPlausibleDate(t) {
			newest = max(newest, t)
		}
	}
	return newest, err
}

// repairsTime reports whether entry e is dated in the future and its correction a has a time to replace that date.
func repairsTime(a *wire.Attempt, e *entry, now time.Time) bool {
	return a.Time != 0 && e.Time > now.Add(clockTolerance).UnixMicro()
}
