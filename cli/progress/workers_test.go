package progress

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func trainingOn(workers ...wire.TrainingWorker) wire.JobView {
	j := view(stageOf("train", wire.Running))
	j.Training = &wire.TrainingView{Stage: "train", Workers: workers}
	return j
}

func TestWorkerNotices_ReportsEachChangeOnce(t *testing.T) {
	t.Parallel()
	north := wire.TrainingWorker{Node: "north", JoinIndex: 10}
	south := wire.TrainingWorker{Node: "south", JoinIndex: 10}
	lostSouth := wire.TrainingWorker{Node: "south", JoinIndex: 10, LeaveIndex: 20, Left: wire.WorkerLost}
	east := wire.TrainingWorker{Node: "east", JoinIndex: 20, LeaveIndex: 30, Left: wire.WorkerReleased, Reason: "preempted by job x"}
	recovered := trainingOn(north, lostSouth, east)
	recovered.Training.Recoveries = 1
	recovered.Training.LastMS = 1250
	finishedNorth := wire.TrainingWorker{Node: "north", JoinIndex: 10, LeaveIndex: 40, Left: wire.WorkerFinished}

	var n workerNotices
	for k, step := range []struct {
		job  wire.JobView
		want []string
	}{
		{job: view()},
		{job: trainingOn(north, south), want: []string{"train: started on workers north, south"}},
		{job: trainingOn(north, south)},
		{job: recovered, want: []string{
			"train: worker south was lost",
			"train: worker east joined",
			"train: worker east was preempted by job x",
			"train: resumed after a pause of 1.25 s",
		}},
		{job: recovered},
		{job: trainingOn(finishedNorth, lostSouth, east)},
	} {
		if d := cmp.Diff(step.want, n.due(step.job)); d != "" {
			t.Errorf("lines of view %d (-want +got):\n%s", k, d)
		}
	}
}

func TestWorkerNotices_ReportsOnlyTheRetryOfStoppedJob(t *testing.T) {
	t.Parallel()
	j := trainingOn(
		wire.TrainingWorker{Node: "north", JoinIndex: 10, LeaveIndex: 15, Left: wire.WorkerLost},
		wire.TrainingWorker{Node: "south", JoinIndex: 10, LeaveIndex: 20, Left: wire.WorkerStopped},
		wire.TrainingWorker{Node: "south", JoinIndex: 30},
	)
	j.Training.Rewound = 1200
	want := []string{"train: started on worker south", "train: resumed from a checkpoint; repeated steps: 1,200"}
	var n workerNotices
	if d := cmp.Diff(want, n.due(j)); d != "" {
		t.Errorf("lines (-want +got):\n%s", d)
	}
}

func TestWorkerNotices_LeavesEndedJobToItsResult(t *testing.T) {
	t.Parallel()
	j := trainingOn(wire.TrainingWorker{Node: "north", JoinIndex: 10, LeaveIndex: 20, Left: wire.WorkerLost})
	j.Status = wire.Done
	var n workerNotices
	if got := n.due(j); got != nil {
		t.Errorf("lines = %q, want none", got)
	}
}

func TestDisplays_ReportLostWorker(t *testing.T) {
	t.Parallel()
	for _, leftOut := range []int{0, maxDrawn} {
		j := trainingOn(wire.TrainingWorker{Node: "north", JoinIndex: 10, LeaveIndex: 20, Left: wire.WorkerLost})
		j.LeftOut = leftOut
		var withBars, withLines screen
		bars := NewBars(&withBars, false)
		t.Cleanup(bars.End)
		bars.Show(j)
		NewPlain(&withLines).Show(j)
		const want = "train: worker north was lost"
		for _, s := range []*screen{&withBars, &withLines} {
			poll.UntilNoError(t, "the notice", func() error {
				if text := s.String(); !strings.Contains(text, want) {
					return fmt.Errorf("with %d stages left out, the screen shows %q, want %q", leftOut, text, want)
				}
				return nil
			})
		}
	}
}
