package expand

import (
	"encoding/json"
	"fmt"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// This file decides what a submitted job may release. Apply enforces wire.Job.RegisterOnly.

// SchedulesOf returns the files of the stored schedules, including paused schedules, that register versions of a model.
func SchedulesOf(v *state.View, model string) (files []jobfile.Spec) {
	if model == "" {
		return nil
	}
	for _, s := range v.Schedules(nil) {
		if spec, err := jobfile.ParseStored(s.Name, s.Spec); err == nil && spec.Register.Model == model {
			files = append(files, spec)
		}
	}
	return files
}

// CheckSecondSchedule rejects a schedule's file if another schedule already retrains its model, unless both are stored already.
func CheckSecondSchedule(v *state.View, spec jobfile.Spec) error {
	owners := SchedulesOf(v, spec.Register.Model)
	if len(owners) == 0 || indexOfName(owners, spec.Name) >= 0 {
		return nil
	}
	return fmt.Errorf(`schedule %s already retrains model %s: to try this file once, pass --set schedule=null; `+
		`to rename the schedule, run "cohort schedule delete %[1]s" first; to keep both schedules, pass --release`,
		owners[0].Name, spec.Register.Model)
}

func indexOfName(files []jobfile.Spec, name string) int {
	return slices.IndexFunc(files, func(s jobfile.Spec) bool { return s.Name == name })
}

// LimitToRegistration makes a submitted job register-only if a schedule owns its model, and returns the name of that schedule.
// A researcher's job is always register-only. spec is the parsed file of the request q.
func LimitToRegistration(v *state.View, q *wire.SubmitRequest, spec *jobfile.Spec, c *wire.SubmitJob) (schedule string, err error) {
	if c.Job.ByResearcher {
		withholdRelease(c)
		return "", keepScoresInCluster(c.Stages)
	}
	m, ok := v.Model(nil, spec.Register.Model)
	if q.Release || !ok || m.Production == 0 {
		return "", nil
	}
	owners := SchedulesOf(v, m.Name)
	namesake := indexOfName(owners, spec.Name)
	isScheduleFile := namesake >= 0 && spec.Schedule.Cron != "" && c.Job.Role == wire.RegularRun
	if len(owners) == 0 || isScheduleFile {
		return "", nil
	}

	withholdRelease(c)
	if _, isScheduled := v.Schedule(nil, spec.Name); isScheduled {
		c.Job.Role = wire.Experiment
	}
	if slices.ContainsFunc(owners, func(s jobfile.Spec) bool { return s.Score.To == spec.Score.To }) {
		err = keepScoresInCluster(c.Stages)
	}
	return owners[max(namesake, 0)].Name, err
}

func withholdRelease(c *wire.SubmitJob) {
	c.Job.RegisterOnly = true
	c.Deploy = nil
}

// keepScoresInCluster removes the destination of a job's scores, so that they do not replace the scores of production.
func keepScoresInCluster(stages []wire.Stage) error {
	b := builder{}
	for k, s := range stages {
		if s.Kind != stagekind.Export {
			continue
		}
		var set wire.ExportSettings
		b.addError(json.Unmarshal(s.Settings, &set))
		set.To = ""
		stages[k].Settings = b.settings(set)
	}
	return b.err
}
