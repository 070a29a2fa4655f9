package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRegister_ComparesOnlyAnotherJobsOwnDataWithTheSchedules(t *testing.T) {
	const tagged = "data: {columns: {skill: kc}}"
	experiment := fedRun{id: "try-1", keys: tagged, experiment: true}
	for name, c := range map[string]struct {
		level       int
		run         fedRun
		unscheduled bool
		isCompared  bool
	}{
		"other columns":         {level: featurelevel.RetaggedVersions, run: experiment, isCompared: true},
		"the schedule's source": {level: featurelevel.RetaggedVersions, run: fedRun{id: "try-1", experiment: true}},
		"a scheduled run":       {level: featurelevel.RetaggedVersions, run: fedRun{id: "weekly-2"}},
		"no schedule":           {level: featurelevel.RetaggedVersions, run: experiment, unscheduled: true},
		"an earlier level":      {level: featurelevel.RetaggedVersions - 1, run: experiment},
	} {
		t.Run(name, func(t *testing.T) {
			l := registryAt(t, c.level)
			l.runFed(fedRun{id: "weekly-1"})
			l.forceInTurn(1)
			if !c.unscheduled {
				l.scheduleOnly("weekly")
			}
			scheduled := l.registerRetagged(c.run)
			if got := scheduled != nil; got != c.isCompared {
				t.Fatalf("the register stage compares with %+v, want a comparison: %t", scheduled, c.isCompared)
			}
			if !c.isCompared {
				return
			}

			version, _ := l.s.Read().Version(nil, rasch, 2)
			for columns, want := range map[string]bool{scheduled.IDColumns: false, "a, third, tagging": false, version.IDColumns: true} {
				if got := (&wire.FedDataset{IDColumns: columns}).Fits(version); got != want {
					t.Errorf("the schedule's dataset with the columns %q fits: %t, want %t", columns, got, want)
				}
			}
			if got := l.s.Read().HistoryStatus(nil, version, nil).Waiting; !strings.Contains(got, "other skills") {
				t.Errorf("newer data waits because %q, want the skills as the reason", got)
			}
		})
	}
}

func TestRegister_ComparesASchedulesEditedColumnsWithThoseOfProduction(t *testing.T) {
	l := registryAt(t, featurelevel.RetaggedVersions)
	l.runFed(fedRun{id: "weekly-1"})
	l.forceInTurn(1)
	l.scheduleOnly("weekly")
	compared := l.registerRetagged(fedRun{id: "weekly-2", keys: "data: {columns: {skill: kc}}"})

	production, _ := l.s.Read().Version(nil, rasch, 1)
	if compared == nil || compared.IDColumns != production.IDColumns {
		t.Fatalf("the register stage compares with %+v, want the columns %q", compared, production.IDColumns)
	}
	edited, _ := l.s.Read().Version(nil, rasch, 2)
	if got := l.s.Read().HistoryStatus(nil, edited, nil).Waiting; got != "" {
		t.Errorf("newer data waits because %q, want the edited version to read it", got)
	}
}

// registerRetagged completes a run whose worker finds other skills in any comparison. It returns the dataset that was compared, or nil.
func (l *log) registerRetagged(r fedRun) *wire.FedDataset {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, l.fedSubmission(r))
	l.completeFedStage(r, "extract")
	l.completeFedStage(r, "validate")
	l.report(r.id, "evaluate", wire.TaskResult{Evaluation: l.found(r.id, r.id)})
	result := wire.TaskResult{Task: r.id + "/register/0", Version: signed(r.id)}
	result.Token = l.place(false, on(result.Task, "a"))
	scheduled := l.s.Read().Assignments(nil, "a", "s-a")[0].Scheduled
	if scheduled != nil {
		result.Version.Retags = scheduled.IDColumns
	}
	l.must(wire.CmdTaskResult, result)
	return scheduled
}
