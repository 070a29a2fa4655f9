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
