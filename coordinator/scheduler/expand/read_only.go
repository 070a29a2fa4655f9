package expand

import (
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file decides whether a submitted job may change the data of the schedule that has its name. Apply enforces wire.Job.ReadOnly.

// IsScheduleFile reports whether a submitted job has the file of the schedule that has its name. Clients store overrides of the name
// and of the schedule section in the schedule, so these belong to its file, as when one template serves several schedules.
func IsScheduleFile(q *wire.SubmitRequest, spec *jobfile.Spec, role wire.RunRole) bool {
	variesRun := slices.ContainsFunc(strings.Split(q.Overrides, ","), func(key string) bool {
		section, _, _ := strings.Cut(key, ".")
		return section != "name" && section != "schedule" && !state.IsRegularOverride(key)
	})
	return spec.Schedule.Cron != "" && (role == wire.RegularRun || !variesRun)
}

// LimitToReading makes a submitted job a one-off run that stores nothing, if a schedule has its name and has data already.
// It spares the schedule's file and a release. spec is the parsed file of the request q.
func LimitToReading(v *state.View, q *wire.SubmitRequest, spec *jobfile.Spec, c *wire.SubmitJob) {
	extract := slices.IndexFunc(c.Stages, func(s wire.Stage) bool { return s.Kind == stagekind.Extract })
	readsData := extract >= 0 && q.Extends == "" // an extended study takes its dataset from another job
	if !readsData || q.Release || IsScheduleFile(q, spec, c.Job.Role) || !hasScheduledData(v, spec) {
		return
	}

	c.Job.Role = wire.Experiment
	c.Job.RegularData = false
	if v.Level() < featurelevel.ScheduledAnswers { // the run keeps a private copy, which leaves the schedule's answers alone too
		return
	}
	c.Job.ReadOnly = true
	c.Stages[extract].Line = ""
}

// hasScheduledData reports whether a job has a schedule's name, and is not that pipeline's first load. An upload leaves no stored
// answers, so the drift baseline decides for it.
func hasScheduledData(v *state.View, spec *jobfile.Spec) bool {
	if _, ok := v.Schedule(nil, spec.Name); !ok {
		return false
	}
	return v.HasOwnAnswers(spec.Name) || (spec.Source.Kind == "" && v.HasDriftBaseline(spec.Name))
}
