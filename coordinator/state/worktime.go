package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// TimeSpent divides the time from a job's submission to its end, or until now, in milliseconds. The job has worked while
// a stage was between its start and its end, and has waited otherwise: for workers, or for a retry. The state does not
// keep when a stage lost its workers, so all of its time counts as waiting until it has new ones.
func (v *View) TimeSpent(j *wire.Job, now int64) (worked, waited int64) {
	end := max(cmp.Or(j.Ended, now), j.Submitted)
	var spans [][2]int64
	for s := range eachRecord[wire.Stage](v, tableStages, "order", j.ID) {
		if s.Started > 0 && s.Status != wire.Pending {
			spans = append(spans, [2]int64{s.Started, min(cmp.Or(s.Ended, end), end)})
		}
	}
	slices.SortFunc(spans, func(a, b [2]int64) int { return cmp.Compare(a[0], b[0]) })
	counted := j.Submitted // until when
	for _, s := range spans {
		worked += max(0, s[1]-max(s[0], counted))
		counted = max(counted, s[1])
	}
	return worked, end - j.Submitted - worked
}
