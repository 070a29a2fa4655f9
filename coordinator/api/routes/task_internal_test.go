package routes

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestProgress_ReadsReportsInAFixedOrder(t *testing.T) {
	t.Parallel()
	p := NewProgress()
	p.put(wire.Progress{Task: "j/train/0", Epoch: 1, Epochs: 2, ValidAUC: 0.6})
	p.put(wire.Progress{Task: "j/train/1", Epoch: 1, Epochs: 2, ValidAUC: 0.7})
	for range 200 {
		view := wire.JobView{Job: wire.Job{ID: "j"}}
		p.fill(&view, func(string) bool { return false })
		if view.ValidAUC != 0.7 {
			t.Fatalf("validation AUC = %v, want 0.7", view.ValidAUC)
		}
	}
}
