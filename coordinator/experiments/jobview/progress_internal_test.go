package jobview

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestAddReports_ExtendsOnlyWorkersThatStillTrain(t *testing.T) {
	t.Parallel()
	training := wire.TrainingView{
		Stage: "train", Round: 9, Recoveries: 2, WorstMS: 800,
		Members: []wire.MemberView{{Member: wire.Member{Task: "j/train/0"}}},
		Workers: []wire.TrainingWorker{
			{Task: "j/train/0", FirstStep: 1, LastStep: 10, Left: wire.WorkerLost},
			{Task: "j/train/0", FirstStep: 11, LastStep: 11},
		},
	}
	addReports(&training, map[string]wire.Progress{
		"j/train/0": {Task: "j/train/0", Done: 25, Membership: &wire.Membership{Round: 9}},
	})
	if got := training.Workers[0].LastStep; got != 10 {
		t.Errorf("last step of the lost worker = %d, want 10", got)
	}
	if got := training.Workers[1].LastStep; got != 25 {
		t.Errorf("last step of its successor = %d, want 25", got)
	}
	if training.WorstMS != 800 {
		t.Errorf("longest pause = %d ms, want the stored 800 ms", training.WorstMS)
	}
}

func TestProgress_ReadsReportsInAFixedOrder(t *testing.T) {
	t.Parallel()
	p := NewProgress()
	p.Put(wire.Progress{Task: "j/train/0", Epoch: 1, Epochs: 2, ValidAUC: 0.6})
	p.Put(wire.Progress{Task: "j/train/1", Epoch: 1, Epochs: 2, ValidAUC: 0.7})
	for range 200 {
		view := wire.JobView{Job: wire.Job{ID: "j"}}
		p.fill(&view, func(string) bool { return false })
		if view.ValidAUC != 0.7 {
			t.Fatalf("validation AUC = %v, want 0.7", view.ValidAUC)
		}
	}
}
