package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// maxSpans is the maximum length of Stage.Ran. Beyond it, the two oldest spans are merged into one with the same total
// duration.
const maxSpans = 16

// noteRunning opens a span in Stage.Ran when a stage starts running, and closes the span when the stage stops.
func (t *tx) noteRunning(s *wire.Stage) {
	n := len(s.Ran)
	open := n > 0 && s.Ran[n-1][1] == 0
	if open == (s.Status == wire.Running) || t.level() < featurelevel.RunTimes {
		return
	}
	s.Ran = slices.Clone(s.Ran)
	switch {
	case open:
		s.Ran[n-1][1] = max(t.now, 1)
		return
	case n == 0:
		s.Ran = [][2]int64{{cmp.Or(s.Started, t.now), 0}} // the stage may have started before the cluster reached LevelRunTimes
		return
	case n == maxSpans:
		s.Ran[1][0] -= s.Ran[0][1] - s.Ran[0][0]
		s.Ran = s.Ran[1:]
	}
	s.Ran = append(s.Ran, [2]int64{t.now, 0})
}

// TimeSpent splits a job's elapsed time, from submission to its end or to now, into working and waiting time in
// milliseconds. A job is working while any stage runs. Otherwise it is waiting, for workers or for a retry.
func (v *View) TimeSpent(j *wire.Job, now int64) (worked, waited int64) {
	end := max(cmp.Or(j.Ended, now), j.Submitted)
	var spans [][2]int64
	for s := range eachRecord[wire.Stage](v, tableStages, "order", j.ID) {
		ran := s.Ran
		if ran == nil && s.Started > 0 && s.Status != wire.Pending { // the stage ran before the cluster reached LevelRunTimes
			ran = [][2]int64{{s.Started, s.Ended}}
		}
		for _, span := range ran {
			spans = append(spans, [2]int64{span[0], min(cmp.Or(span[1], end), end)})
		}
	}
	slices.SortFunc(spans, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
	counted := j.Submitted // end of the time counted so far
	for _, s := range spans {
		worked += max(0, s[1]-max(s[0], counted))
		counted = max(counted, s[1])
	}
	return worked, end - j.Submitted - worked
}
