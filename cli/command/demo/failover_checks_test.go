package demo

import (
	"testing"

	"cohort/coordinator/wire"
)

// demoJob returns a job in its second epoch, whose training has the given status and workers.
func demoJob(status wire.Status, recoveries int, workers ...wire.TrainingWorker) wire.JobView {
	return wire.JobView{
		Epoch:    2,
		Stages:   []wire.StageView{{Stage: wire.Stage{Name: "train", Status: status}}},
		Training: &wire.TrainingView{Round: 20, Recoveries: recoveries, Workers: workers},
	}
}

func trainingWorker(node string) wire.TrainingWorker {
	return wire.TrainingWorker{Node: node, FirstStep: 1, LastStep: 90}
}

func departedWorker(node string, how wire.Departure, index uint64) wire.TrainingWorker {
	w := trainingWorker(node)
	w.Left = how
	w.LeaveIndex = index
	return w
}

func checkVerdict(t *testing.T, got bool, err error, want, wantErr bool) {
	t.Helper()
	if got != want {
		t.Errorf("result = %t, want %t", got, want)
	}
	if (err != nil) != wantErr {
		t.Errorf("error = %v, want an error: %t", err, wantErr)
	}
}

func TestIsReadyForKills_WaitsForAnEpochOnAllWorkers(t *testing.T) {
	t.Parallel()
	all := []wire.TrainingWorker{trainingWorker("w3"), trainingWorker("w1"), trainingWorker("w2")}
	firstEpoch := demoJob(wire.Running, 0, all...)
	firstEpoch.Epoch = 1
	for _, c := range []struct {
		name          string
		job           wire.JobView
		want, wantErr bool
	}{
		{name: "no round yet", job: wire.JobView{}},
		{name: "first epoch", job: firstEpoch},
		{name: "victim has no step", job: demoJob(wire.Running, 0, all[0], all[1], wire.TrainingWorker{Node: "w2"})},
		{name: "victim has left", job: demoJob(wire.Running, 0, all[0], all[1], departedWorker("w2", wire.WorkerLost, 15))},
		{name: "all train", job: demoJob(wire.Running, 0, all...), want: true},
		{name: "too late", job: demoJob(wire.Done, 0, all...), wantErr: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got, err := isReadyForKills(c.job)
			checkVerdict(t, got, err, c.want, c.wantErr)
		})
	}
}

func TestHasRecovered_NeedsNewLossAndLaterStep(t *testing.T) {
	t.Parallel()
	before := demoJob(wire.Running, 1, trainingWorker("w2"))
	lost := departedWorker("w2", wire.WorkerLost, 30)
	for _, c := range []struct {
		name          string
		job           wire.JobView
		want, wantErr bool
	}{
		{name: "no step after the loss", job: demoJob(wire.Running, 1, lost)},
		{name: "another worker was lost", job: demoJob(wire.Running, 2, departedWorker("w1", wire.WorkerLost, 30))},
		{name: "loss before the kill", job: demoJob(wire.Running, 2, departedWorker("w2", wire.WorkerLost, 10))},
		{name: "graceful departure", job: demoJob(wire.Running, 2, departedWorker("w2", wire.WorkerReleased, 30))},
		{name: "recovered", job: demoJob(wire.Running, 2, lost), want: true},
		{name: "recovered and finished", job: demoJob(wire.Done, 2, lost), want: true},
		{name: "killed after the last step", job: demoJob(wire.Done, 1, lost), wantErr: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got, err := hasRecovered(before, c.job, "w2")
			checkVerdict(t, got, err, c.want, c.wantErr)
		})
	}
}

func TestFailoverChecks_RejectResultsThatProveNothing(t *testing.T) {
	t.Parallel()
	alone := demoJob(wire.Done, 0, trainingWorker("w1"))
	cached := demoJob(wire.Done, 0, trainingWorker("w1"))
	cached.Stages[0].Reused = "demo-1/train"
	resumed := demoJob(wire.Done, 0, wire.TrainingWorker{Node: "w1", FirstStep: 40, LastStep: 90})
	shared := demoJob(wire.Done, 0, trainingWorker("w1"), trainingWorker("w3"))
	deployed := wire.JobResult{Epochs: 8, BestEpoch: 8, ResultSummary: wire.ResultSummary{Test: &wire.Measures{}, Promoted: new(true)}}
	early := deployed
	early.BestEpoch = 1
	rejected := deployed
	rejected.Promoted = new(false)
	for _, c := range []struct {
		name    string
		err     error
		wantErr bool
	}{
		{name: "running", err: checkProgress(wire.JobView{Waited: 900})},
		{name: "done", err: checkProgress(wire.JobView{Job: wire.Job{Status: wire.Done}})},
		{name: "failed", err: checkProgress(wire.JobView{Job: wire.Job{Status: wire.Failed}}), wantErr: true},
		{name: "stuck", err: checkProgress(wire.JobView{Waited: 2 * demoPatience.Milliseconds()}), wantErr: true},
		{name: "trained alone", err: checkTrainedAlone(alone, 90)},
		{name: "cached", err: checkTrainedAlone(cached, 90), wantErr: true},
		{name: "not trained", err: checkTrainedAlone(wire.JobView{}, 90), wantErr: true},
		{name: "fewer steps", err: checkTrainedAlone(alone, 100), wantErr: true},
		{name: "resumed", err: checkTrainedAlone(resumed, 90), wantErr: true},
		{name: "two workers", err: checkTrainedAlone(shared, 90), wantErr: true},
		{name: "same weights", err: checkSameWeights("ab", "ab")},
		{name: "different weights", err: checkSameWeights("ab", "ac"), wantErr: true},
		{name: "no weights", err: checkSameWeights("", ""), wantErr: true},
		{name: "deployed", err: checkDisturbedResult(deployed)},
		{name: "weights from before the kills", err: checkDisturbedResult(early), wantErr: true},
		{name: "not promoted", err: checkDisturbedResult(rejected), wantErr: true},
	} {
		if (c.err != nil) != c.wantErr {
			t.Errorf("%s: error = %v, want an error: %t", c.name, c.err, c.wantErr)
		}
	}
}
