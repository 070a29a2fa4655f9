package worker_test

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/worker/score"
	"cohort/worker/stage"
	"cohort/worker/train"
)

func TestEachKindOfStageIsCarriedOut(t *testing.T) {
	t.Parallel()
	for kind := range stagekind.Versions() {
		if !train.Runs(kind) && !stage.Runs(kind) && !score.Runs(kind) && kind != stagekind.Serve {
			t.Errorf("no file of worker/stage registers what tasks of kind %s do", kind)
		}
	}
}
