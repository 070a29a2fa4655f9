package explain

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// ScheduleView returns the user-facing view of a schedule.
func ScheduleView(v *state.View, w *state.Watch, s *wire.Schedule) wire.ScheduleView {
	view := wire.ScheduleView{Schedule: *s, History: []wire.FiringView{}, Backfills: []wire.BackfillView{}}
	for _, list := range [][]wire.Firing{s.Runs, s.Waiting} {
		for _, run := range list {
			runView := wire.FiringView{Firing: run}
			if j, ok := v.Job(w, run.Job); ok && run.Job != "" {
				runView.Status = j.Status
				runView.Problem = ShortenGates(v, j.ID, j.Reason)
				runView.Warning = j.Warning
				runView.Ended = j.Ended
			}
			view.History = append(view.History, runView)
		}
	}
	for _, b := range v.Backfills(w, s.Name) {
		view.Backfills = append(view.Backfills, backfillView(v, w, b))
	}
	return view
}

// backfillView returns the user-facing view of a backfill. Its counts include the runs that have ended since the last
// StepBackfill command.
func backfillView(v *state.View, w *state.Watch, b *wire.Backfill) wire.BackfillView {
	view := wire.BackfillView{Backfill: *b, Left: b.Total - b.Started}
	for _, id := range b.Active {
		j, ok := v.Job(w, id)
		switch {
		case ok && !j.Status.Final():
			view.Running++
		case ok && j.Status == wire.Done:
			view.Done++
		case ok && j.Status == wire.Stopped:
			view.Stopped++
		default:
			view.Failed++
		}
	}
	return view
}
