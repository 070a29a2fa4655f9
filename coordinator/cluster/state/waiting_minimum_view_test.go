package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobView_ShowsStageBelowItsMinimumAsPending(t *testing.T) {
	l := trainingLog{newLog(t)}
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.submit("j", wire.Stage{Name: "train", Kind: stagekind.Noop, Run: jobfile.Elastic, Tasks: 2, Min: 2, Resources: wire.Resources{Cores: 1}})
	l.startWorker("a")
	l.startWorker("b")
	l.formRound("a", "b")
	if waiting := l.s.Read().Waiting("j"); len(waiting) > 0 {
		t.Errorf("at its minimum, the stage waits because %q, want no wait", waiting[0].Reason)
	}

	l.kill("a")
	job := l.job("j")
	view := jobview.Of(l.s.Read(), nil, &job, jobview.AllStages)
	type shown struct {
		Status            wire.Status
		Reason, JobReason string
		Workers           []string
		Members, Waiting  int
	}
	stage := view.Stages[0]
	got := shown{stage.Status, stage.Reason, view.Reason, stage.Workers, len(view.Training.Members), len(l.s.Read().Waiting("j"))}
	const reason = "waits for room for 2 tasks at once, but the workers can hold only 1: start more workers, or lower train.workers.min; " +
		"it has 1 of its minimum of 2 workers"
	want := shown{Status: wire.Pending, Reason: reason, JobReason: "stage train " + reason, Workers: []string{"b"}, Members: 1, Waiting: 1}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("view (-want +got):\n%s", d)
	}
}
