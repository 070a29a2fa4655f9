// Package retention finds expired jobs, surplus versions and unreferenced blobs for garbage collection. See
// DESIGN.md.
package retention

import (
	"fmt"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Expired returns the jobs that have expired at time now, newest first. It omits jobs that other records need.
func Expired(v *state.View, rules wire.Retention, now time.Time) []wire.DeletedJob {
	expired := []wire.DeletedJob{}
	needed := v.NeededJobs()
	sources := v.SourceJobs()
	ended := map[string]int{} // number of finished jobs seen so far, by name
	for _, j := range v.Jobs(nil, 0) {
		if !j.Status.Final() {
			continue
		}
		ended[j.Name]++
		age := ageOf(v, j, now)
		why := ""
		switch {
		case age < rules.Grace || needed[j.ID] != "" || sources[j.ID] || j.Marks.Starred:
			continue
		case rules.Jobs > 0 && age >= rules.Jobs:
			why = "it ended more than " + periodText(rules.Jobs) + " ago"
		case rules.Newest > 0 && ended[j.Name] > rules.Newest:
			why = fmt.Sprintf("%d newer jobs with the same name have ended", ended[j.Name]-1)
		default:
			continue
		}
		expired = append(expired, wire.DeletedJob{ID: j.ID, Name: j.Name, Ended: j.Ended, Why: why})
	}
	return expired
}

// ageOf returns the time since a finished job has ended.
func ageOf(v *state.View, j *wire.Job, now time.Time) time.Duration {
	return now.Sub(time.UnixMilli(v.LatestEnd(j, now.UnixMilli())))
}

// UnusedSince returns the cutoff for garbage collection: an unreferenced blob may be removed if it has not been used
// since then. The cutoff is the start of the grace period or, if earlier, the submission time of the oldest unfinished
// job that is not a serving job. The reason is that a job's new blobs are unreferenced until their stage ends.
func UnusedSince(v *state.View, grace time.Duration, now time.Time) time.Time {
	since := now.Add(-grace)
	for _, j := range v.Jobs(nil, 0) {
		if began := time.UnixMilli(j.Submitted); !j.Status.Final() && j.Kind != string(stagekind.Serve) && began.Before(since) {
			since = began
		}
	}
	return since
}

// periodText formats a duration, as days if it is a whole number of days greater than one.
func periodText(d time.Duration) string {
	if days := d / (24 * time.Hour); days > 1 && d%(24*time.Hour) == 0 {
		return fmt.Sprintf("%d days", days)
	}
	return d.String()
}
