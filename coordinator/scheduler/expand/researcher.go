package expand

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// This file refuses the jobs of researchers that could affect production although they are register-only.

// CopyAdvice ends a refusal. The Python client replaces its flags with its own arguments.
const CopyAdvice = "to run a copy, pass --set name=NEW --set schedule=null"

// CheckResearchersJob returns an error unless a researcher may submit a job. spec is the parsed file of the request q.
func CheckResearchersJob(v *state.View, q *wire.SubmitRequest, spec *jobfile.Spec) error {
	switch {
	case q.Release:
		return deny("a researcher's job cannot release its version: run it without the release, and ask an operator to release the version")
	case spec.Schedule.Cron != "":
		return RefuseResearchersSchedule()
	case spec.Priority > 0:
		return deny("a researcher's job cannot have a priority above 0: set priority to 0")
	}
	// "cohort model score" gives all jobs of a model one name. Without a source, such a job shares nothing with the others.
	if _, isScheduled := v.Schedule(nil, spec.Name); !isScheduled && spec.Kind == "score" && spec.Source.Kind == "" {
		return nil
	}
	return CheckResearchersName(v, spec.Name)
}

// RefuseResearchersSchedule returns the error for a researcher's job file that has a schedule section.
func RefuseResearchersSchedule() error {
	return deny("a researcher's job cannot have a schedule: %s", CopyAdvice)
}

// CheckResearchersName returns an error if production uses a job name. Jobs of one name share their stored answers, drift baseline
// and current feature set.
func CheckResearchersName(v *state.View, name string) error {
	if _, ok := v.Schedule(nil, name); ok {
		return deny("a researcher's job cannot have the name of schedule %s: %s", name, CopyAdvice)
	}
	for _, j := range v.JobsNamed(nil, name, 0) {
		if !j.RegisterOnly && keepsStateByName(v, j) {
			return deny("a researcher's job cannot have the name %s, because it would share the data of job %s: %s", name, j.ID, CopyAdvice)
		}
	}
	return nil
}

// keepsStateByName reports whether a job has a source, registers a model, or computes feature sets. A file that this release
// cannot parse may do any of these.
func keepsStateByName(v *state.View, j *wire.Job) bool {
	spec, err := jobfile.ParseStored(j.ID, j.Spec)
	if err != nil || spec.Source.Kind != "" || spec.Register.Model != "" {
		return true
	}
	features, ok := v.Stage(nil, j.ID, string(stagekind.Features))
	return ok && features.Kind == stagekind.Features
}

func deny(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeDenied, Message: fmt.Sprintf(format, args...)}
}
