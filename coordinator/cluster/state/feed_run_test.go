package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRegister_LetsOtherJobsOfAScheduledModelAcceptAnyColumns(t *testing.T) {
	const sample = "data: {columns: {student: pupil}}"
	experiment := fedRun{id: "try-1", keys: sample, experiment: true}
	for name, c := range map[string]struct {
		level       int
		run         fedRun
		unscheduled bool
		retrains    bool
		wantsAny    bool
	}{
		"another job":      {level: featurelevel.ScheduledHistories, run: experiment, wantsAny: true},
		"a scheduled run":  {level: featurelevel.ScheduledHistories, run: fedRun{id: "weekly-2", keys: sample}},
		"no schedule":      {level: featurelevel.ScheduledHistories, run: experiment, unscheduled: true},
		"a retraining":     {level: featurelevel.ScheduledHistories, run: experiment, retrains: true},
		"an earlier level": {level: featurelevel.ScheduledHistories - 1, run: experiment},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, c.level)
			l.runFed(fedRun{id: "weekly-1"})
			l.forceInTurn(1)
			if !c.unscheduled {
				l.scheduleOnly("weekly")
			}
			submission := l.fedSubmission(c.run)
			if c.retrains {
				submission.Stages = append(submission.Stages, wire.Stage{
					Name: "promote", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1, After: []string{"register"},
					Settings: settingsOf(t, wire.PromoteSettings{Name: rasch, Replaces: 1}),
				})
			}
			l.must(wire.CmdSubmitJob, submission)
			l.completeFedStage(c.run, "extract")
			l.completeFedStage(c.run, "validate")
			l.ends(c.run.id, c.run.id, asIs)

			version, ok := l.s.Read().Version(nil, rasch, 2)
			if !ok {
				t.Fatal("the job has registered no version")
			}
			if got := (&wire.FedDataset{IDColumns: "other"}).Fits(version); got != c.wantsAny {
				t.Errorf("the schedule's dataset with other columns fits: %t, want %t", got, c.wantsAny)
			}
			if (&wire.FedDataset{IDColumns: "other", Guest: true}).Fits(version) {
				t.Error("another experiment's dataset with other columns fits, want it refused")
			}
		})
	}
}
