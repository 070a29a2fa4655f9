package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// Schedules lists the schedules by name.
func (v *View) Schedules(w *Watch) []*wire.Schedule {
	return allRecords[wire.Schedule](v, w, tableSchedules, "id")
}

// Schedule finds a schedule.
func (v *View) Schedule(w *Watch, name string) (*wire.Schedule, bool) {
	return getRecord[wire.Schedule](v, w, tableSchedules, name)
}

// Backfill finds a backfill.
func (v *View) Backfill(w *Watch, id string) (*wire.Backfill, bool) {
	return getRecord[wire.Backfill](v, w, tableBackfills, id)
}

// Backfills lists a schedule's backfills, oldest first.
func (v *View) Backfills(w *Watch, schedule string) []*wire.Backfill {
	return allRecords[wire.Backfill](v, w, tableBackfills, "schedule", schedule)
}

// OpenBackfills lists the unfinished backfills, oldest first.
func (v *View) OpenBackfills() []*wire.Backfill {
	return allRecords[wire.Backfill](v, nil, tableBackfills, "open")
}

// JobsByTime is like JobsWith, but puts the latest scheduled time first. A backfill's runs are new jobs for old times.
func (v *View) JobsByTime(w *Watch, f JobFilter, limit int) []*wire.Job {
	jobs := v.JobsWith(w, f, 0)
	slices.SortStableFunc(jobs, func(a, b *wire.Job) int { return cmp.Compare(cmp.Or(b.At, b.Submitted), cmp.Or(a.At, a.Submitted)) })
	if limit > 0 && len(jobs) > limit {
		return jobs[:limit]
	}
	return jobs
}

// ScheduleView returns the user-facing view of a schedule.
func ScheduleView(v *View, w *Watch, s *wire.Schedule) wire.ScheduleView {
	view := wire.ScheduleView{Schedule: *s, History: []wire.FiringView{}, Backfills: []wire.BackfillView{}}
	for _, list := range [][]wire.Firing{s.Runs, s.Waiting} {
		for _, run := range list {
			runView := wire.FiringView{Firing: run}
			if j, ok := v.Job(w, run.Job); ok && run.Job != "" {
				runView.Status = j.Status
				runView.Problem = v.ShortenGates(j.ID, j.Reason)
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
func backfillView(v *View, w *Watch, b *wire.Backfill) wire.BackfillView {
	view := wire.BackfillView{Backfill: *b, Left: b.Total - b.Started}
	for _, id := range b.Active {
		j, ok := v.Job(w, id)
		switch {
		case ok && !j.Status.Final():
			view.Running++
		case ok && j.Status == wire.Done:
			view.Done++
		case ok && countsAsStopped(j, v.Level()):
			view.Stopped++
		default:
			view.Failed++
		}
	}
	return view
}
