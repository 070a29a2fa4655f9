package state

import (
	"slices"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const acceptGapKey = "source.accept_gap"

// IsRegularOverride reports whether a run that overrides a key is still a regular run.
func IsRegularOverride(key string) bool { return key == "fresh" || key == acceptGapKey }

// RoleOf returns the role of a job that is being submitted. spec is its parsed file.
func (v *View) RoleOf(q *wire.SubmitRequest, spec *jobfile.Spec) wire.RunRole {
	if v.Level() < featurelevel.CurrentDatasets {
		return ""
	}
	keys := strings.Split(q.Overrides, ",")
	isExperiment := slices.ContainsFunc(keys, func(key string) bool { return !IsRegularOverride(key) })
	if q.Overrides == "" { // older clients do not list their overrides
		stored, isScheduled := v.Schedule(nil, spec.Name)
		variesSchedule := isScheduled && spec.Schedule.Cron != "" && stored.Spec != q.Spec
		isExperiment = q.KeepDeployment || q.Extends != "" || variesSchedule
	}
	usesStudyData := q.Extends != "" && v.Level() >= featurelevel.ExtendedStudies
	if isExperiment || usesStudyData {
		return wire.Experiment
	}
	return wire.RegularRun
}

// HasRegularData returns the value of wire.Job.RegularData for a job that is being submitted. It is false if the client does not
// list its overrides.
func (v *View) HasRegularData(q *wire.SubmitRequest, role wire.RunRole) bool {
	if !v.hasAnswerSets() || role != wire.Experiment || q.Overrides == "" {
		return false
	}
	return !slices.ContainsFunc(strings.Split(q.Overrides, ","), func(key string) bool {
		section, _, _ := strings.Cut(key, ".")
		return key != acceptGapKey && (section == "source" || section == "data" || section == "mask")
	})
}

// IsRegularRun reports whether a job is a scheduled or triggered run, a file that was submitted with no override except
// fresh or source.accept_gap, or a retry of one of these.
func (v *View) IsRegularRun(j *wire.Job) bool {
	switch {
	case j.Schedule != "":
		return !v.IsBackfillRun(j)
	case j.Role != "":
		return j.Role == wire.RegularRun
	}
	// Below feature level 25, no role is recorded. A file with a schedule is submitted directly only if it has overrides.
	_, isScheduled := v.Schedule(nil, j.Name)
	return !isScheduled
}

// IsBackfillRun reports whether a job is a pipeline's run for a backfill, or a retry of one. Such a run is in no series.
func (v *View) IsBackfillRun(j *wire.Job) bool {
	validate, ok := v.Stage(nil, j.ID, validateStage)
	return ok && validate.Line == "" && j.Schedule != ""
}
