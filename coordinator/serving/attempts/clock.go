package attempts

import (
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// newestAnswerTime returns the time of the student's newest answer, in Unix microseconds, for
// wire.AppendAttempts.After. Only attempts without a time need that value, so it returns 0 if every attempt in the
// request has its own time.
func (h *history) newestAnswerTime(request []wire.Attempt, now time.Time) (int64, error) {
	hasUntimed := slices.ContainsFunc(request, func(a wire.Attempt) bool { return a.Time == 0 })
	if !hasUntimed {
		return 0, nil
	}
	if h.summary.Corrections == 0 || h.summary.Newest <= now.UnixMicro() {
		return h.summary.Newest, nil
	}

	// h.summary.Newest is in the future, and a correction may have replaced that time. Recompute the value from the
	// newest version of each answer.
	times := map[uint64]int64{} // by Seq
	err := h.visit(0, h.total(), func(e *entry) {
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

// repairsTime reports whether the correction a repairs the time of entry e. That is the case if e is more than
// clockTolerance in the future, and a has its own time.
func repairsTime(a *wire.Attempt, e *entry, now time.Time) bool {
	return a.Time != 0 && e.Time > now.Add(clockTolerance).UnixMicro()
}
