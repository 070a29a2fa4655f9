package routes

import (
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// addReservations extends the reason of each stage that waits although workers have room for it. Only the scheduler knows its
// reservations, so this repeats its decision. Lists of jobs omit the explanation, because they would repeat it for each job.
func addReservations(v *state.View, view *wire.JobView, now int64) {
	isWaiting := func(s wire.StageView) bool { return s.Status == wire.Pending && s.Waits == 0 }
	if !slices.ContainsFunc(view.Stages, isWaiting) {
		return
	}
	explanations := placement.ExplainReservations(v, view.ID, now)
	for k := range view.Stages {
		s := &view.Stages[k]
		clause, ok := explanations[s.Name]
		if !ok {
			continue
		}
		if strings.HasSuffix(view.Reason, s.Name+" "+s.Reason) {
			view.Reason += "; " + clause
		}
		s.Reason += "; " + clause
	}
}
