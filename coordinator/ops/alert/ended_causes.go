package alert

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// hasOutlivedSchedule reports whether a job is a run of a deleted schedule. A newer schedule with the same name does not
// inherit the run.
func hasOutlivedSchedule(v View, j *wire.Job) bool {
	if j.Schedule == "" && j.Role == "" {
		return false
	}
	s, exists := v.Schedule(nil, j.Name)
	isOrphan := func(run *wire.Job) bool { return !exists || run.CreateIndex < s.CreateIndex }
	if !isOrphan(j) {
		return false
	}
	if j.Schedule != "" {
		return true
	}
	// A user may have run the schedule's file directly, for example to accept a gap. Only other runs show that the schedule existed.
	wasScheduled := func(run *wire.Job) bool { return run.Schedule != "" && isOrphan(run) }
	if !slices.ContainsFunc(v.JobsNamed(nil, j.Name, wire.KeepFirings), wasScheduled) {
		return false
	}
	spec, err := jobfile.ParseStored(j.Name, j.Spec)
	return err == nil && spec.Schedule.Cron != ""
}

// hasPassedValidation reports whether a job has validated its data, which may take several stages.
func hasPassedValidation(v View, j *wire.Job) (passed bool) {
	for _, s := range v.Stages(nil, j.ID) {
		if s.Kind != stagekind.Validate {
			continue
		}
		if s.Status != wire.Done {
			return false
		}
		passed = true
	}
	return passed
}

func hasFailedDataGate(v View, j *wire.Job) bool {
	gate := failedGate(v, j.ID)
	return gate != nil && gate.Kind == stagekind.Validate
}
