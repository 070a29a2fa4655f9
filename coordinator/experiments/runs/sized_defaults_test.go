package runs

import (
	"fmt"
	"testing"

	"cohort/coordinator/wire"
)

func TestEffectiveSettings_ShowWhatDKTHasChosen(t *testing.T) {
	spec := settingsOfSubmitted(t, "").submitted
	for _, c := range []struct {
		result wire.JobResult
		want   string
	}{
		{wire.JobResult{}, "auto auto auto"},
		{wire.JobResult{TrainAnswers: 90_000, Batch: 64, LearningRate: 0.001}, "64 0.001 10"},
		{wire.JobResult{TrainAnswers: 900_000, Batch: 64, LearningRate: 0.001}, "64 0.001 3"},
		{wire.JobResult{TrainAnswers: 1_100_000, Batch: 256, LearningRate: 0.004}, "256 0.004 3"},
	} {
		all := effectiveSettings(spec, c.result)
		got := fmt.Sprintf("%v %v %v", all["train.batch"], all["train.lr"], all["train.patience"])
		if got != c.want {
			t.Errorf("%d answers: batch, rate and patience = %s, want %s", c.result.TrainAnswers, got, c.want)
		}
	}
}

func TestSettingsOf_StoresNoPlaceholderForThePatience(t *testing.T) {
	if got, ok := settingsOfSubmitted(t, "").Stored["train.patience"]; ok {
		t.Errorf("train.patience = %v, want no value", got)
	}
}
