package alert

import (
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// waitingView has a deployed model whose data has waited for some runs.
type waitingView struct {
	View
	runs       int
	validation wire.Status
	deleted    string // the runs' schedule, which no longer exists
}

func (waitingView) Schedule(*state.Watch, string) (*wire.Schedule, bool) { return nil, false }

func (waitingView) Deployments(*state.Watch) []*wire.Deployment {
	return []*wire.Deployment{{Model: "algebra", Routes: []wire.Route{{Version: 1}}}}
}

func (v waitingView) WaitingData(string) state.WaitingData {
	run := &wire.Job{ID: "weekly-2", Name: "weekly", Schedule: v.deleted}
	return state.WaitingData{Reason: "a reason", Runs: slices.Repeat([]*wire.Job{run}, v.runs)}
}

func (v waitingView) Stages(*state.Watch, string) []*wire.Stage {
	return []*wire.Stage{{Kind: stagekind.Validate, Status: v.validation}}
}

func TestHistoriesStale_FiresUnlessAnotherAlertSaysWhy(t *testing.T) {
	labels := map[string]string{"model": "algebra", "run": "weekly-2", "schedule": "weekly"}
	for name, c := range map[string]struct {
		runs       int
		validation wire.Status
		known      string
		deleted    string
		want       bool
	}{
		"one run":           {runs: 1, validation: wire.Done},
		"two runs":          {runs: 2, validation: wire.Done, want: true},
		"stopped by a user": {runs: 2, validation: wire.Stopped, want: true},
		"failed model gate": {runs: 2, validation: wire.Done, known: jobfile.WhenJobFailed, want: true},
		"failed extraction": {runs: 2, validation: wire.Stopped, known: jobfile.WhenJobFailed},
		"failed data gate":  {runs: 2, validation: wire.Failed, known: jobfile.WhenDataGate},
		"drift":             {runs: 2, validation: wire.Failed, known: jobfile.WhenDrift},
		"overlapping runs":  {runs: 2, validation: wire.Stopped, known: jobfile.WhenSkipped},
		"deleted schedule":  {runs: 2, validation: wire.Failed, deleted: "weekly"},
		"mask key":          {runs: 2, validation: wire.Done, known: jobfile.WhenMaskKey},
	} {
		in := Input{View: waitingView{runs: c.runs, validation: c.validation, deleted: c.deleted}}
		got := false
		findStaleHistories(in, map[string][]problem{c.known: {{labels: labels}}}, func(string, problem) { got = true })
		if got != c.want {
			t.Errorf("%s: fires = %t, want %t", name, got, c.want)
		}
	}
}
