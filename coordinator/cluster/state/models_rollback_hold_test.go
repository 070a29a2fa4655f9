package state_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// unscheduled begins the argument of runWithSettings for a job file without a schedule.
const unscheduled = "unscheduled "

// runWithSettings registers a version with new weights and a fingerprint, through a run of the schedule "weekly". If replaces is
// not 0, the run retrains that version.
func (l *log) runWithSettings(fingerprint string, replaces int) int {
	l.t.Helper()
	job := fmt.Sprint("weekly-", l.index)
	stages := l.lifeOf(job)
	fingerprint, isUnscheduled := strings.CutPrefix(fingerprint, unscheduled)
	stages[1].Facts = &wire.RunFacts{Pipeline: "weekly", Model: rasch, Fingerprint: fingerprint, Scheduled: !isUnscheduled}
	if strings.HasSuffix(fingerprint, "column") {
		stages[1].Facts.IDColumns = fingerprint
	}
	if strings.HasSuffix(fingerprint, "course") {
		course := wire.CourseSettings{Course: "algebra"}
		stages[1].Settings = settingsOf(l.t, wire.RegisterSettings{Name: rasch, Evaluation: "evaluate", CourseSettings: course})
	}
	if replaces != 0 {
		stages = append(stages, wire.Stage{
			Name: "promote", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1, After: []string{"register"},
			Settings: settingsOf(l.t, wire.PromoteSettings{Name: rasch, Replaces: replaces}),
		})
	}
	l.must(wire.CmdTriggerSchedule, wire.TriggerSchedule{Schedule: "weekly", Job: wire.Job{ID: job}, Stages: stages})
	e := l.found(job, job)
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: job + "/evaluate/0", Token: l.place(false, on(job+"/evaluate/0", "a")), Evaluation: e})
	v := signed(job)
	v.WeightsHash = "numbers of " + job
	if strings.HasPrefix(fingerprint, "re-tagged") {
		v.Retags = "old column"
	}
	l.must(wire.CmdTaskResult, wire.TaskResult{
		Task: job + "/register/0", Token: l.place(false, on(job+"/register/0", "a")),
		Version: v, Outputs: map[string]string{"manifest": v.Manifest},
	})
	return l.model().Versions
}

// servedWithSettings returns a log in which versions with the given fingerprints have had the traffic in turn.
func servedWithSettings(t *testing.T, fingerprints ...string) *log {
	t.Helper()
	l := registryAt(t, wire.FeatureLevel)
	l.scheduleOnly("weekly")
	for _, fingerprint := range fingerprints {
		l.rollOut(l.runWithSettings(fingerprint, 0))
	}
	return l
}

func (l *log) isBlocked(number int) bool {
	version, _ := l.s.Read().Version(nil, rasch, number)
	return new(l.model()).RefuseRolledBack(version) != nil
}

func TestRollback_BlocksOnlySettingsThatAUserHasWithdrawn(t *testing.T) {
	for name, c := range map[string]struct {
		restored, withdrawn, actor string
		isHeld                     bool
	}{
		"other settings":           {"old", "new", "ana", true},
		"no schedule before":       {unscheduled + "old", "new", "ana", true},
		"a staged release before":  {unscheduled + "new", "new", "ana", false},
		"a first course":           {unscheduled + "old", "new course", "ana", false},
		"a renamed column":         {"old column", "renamed column", "ana", false},
		"a re-tagging":             {"old column", "re-tagged column", "ana", true},
		"the same settings":        {"new", "new", "ana", false},
		"an automatic rollback":    {"old", "new", "leader", false},
		"before the feature level": {"", "new", "ana", false},
		"an experiment":            {"old", unscheduled + "new", "ana", false},
	} {
		t.Run(name, func(t *testing.T) {
			l := servedWithSettings(t, c.restored, c.withdrawn)
			l.actor = c.actor
			l.rollBack(c.actor == "leader")
			l.expectKeptOut(2)
			if got := l.s.Read().HeldVersions(); len(got) > 0 {
				t.Errorf("held versions before the next run = %+v, want none", got)
			}

			if got := l.isBlocked(l.runWithSettings(c.withdrawn, 0)); got != c.isHeld {
				t.Errorf("the next version is blocked: %t, want %t", got, c.isHeld)
			}
			var want []state.HeldVersion
			if c.isHeld {
				l.expectKeptOut(3)
				want = []state.HeldVersion{{Schedule: "weekly", Model: rasch, Version: 3, RolledBack: 2}}
			}
			if diff := cmp.Diff(want, l.s.Read().HeldVersions()); diff != "" {
				t.Errorf("held versions (-want +got):\n%s", diff)
			}
		})
	}
}

func TestRollback_HoldEndsWithAnEditOrARelease(t *testing.T) {
	for name, remedy := range map[string]func(*log) (nextSettings string){
		"an edit": func(*log) string { return "edited" },
		"a release": func(l *log) string {
			l.rollOut(3)
			return "new"
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := servedWithSettings(t, "old", "new")
			l.rollBack(false)
			l.runWithSettings("new", 0)

			if l.isBlocked(l.runWithSettings(remedy(l), 0)) {
				t.Error("the next version is blocked, want it free")
			}
			if got := l.s.Read().HeldVersions(); len(got) > 0 {
				t.Errorf("held versions = %+v, want none", got)
			}
			l.expectRollbacks(2)
		})
	}
}

func TestRollback_OfARolloutLeavesTheSettingsOfProductionFree(t *testing.T) {
	for promoted, wantsHold := range map[string]bool{"old": true, "new": false} {
		l := servedWithSettings(t, "old")
		l.must(wire.CmdPromote, to(l.runWithSettings(promoted, 0), wire.Production))
		l.start(l.runWithSettings("new", 0))
		l.rollBack(false)
		if got := l.isBlocked(l.runWithSettings("new", 0)); got != wantsHold {
			t.Errorf("production has the %s settings: the next version is blocked: %t, want %t", promoted, got, wantsHold)
		}
	}
}

func TestRegister_RetrainingInheritsTheFingerprint(t *testing.T) {
	for _, want := range []string{"old", ""} {
		l := servedWithSettings(t, want)
		number := l.runWithSettings(unscheduled+"other", 1)
		retrained, _ := l.s.Read().Version(nil, rasch, number)
		if retrained.Fingerprint != want || !retrained.Scheduled {
			t.Errorf("fingerprint = %q, scheduled: %t, want %q and true", retrained.Fingerprint, retrained.Scheduled, want)
		}
	}
}
