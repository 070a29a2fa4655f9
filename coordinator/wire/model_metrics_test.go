package wire_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestModelMetrics_PrefersTheResultToTheBestEpoch(t *testing.T) {
	epochs := []wire.EpochMetrics{{Epoch: 1, ValidAUC: 0.7}, {Epoch: 2, ValidAUC: 0.6}}
	var s wire.Stage
	if got := s.ModelMetrics(epochs); *got != epochs[0] {
		t.Errorf("metrics during training = %+v, want %+v", *got, epochs[0])
	}
	s.Result = []byte(`{"valid": {"auc": 0.8, "accuracy": 0.75, "log_loss": 0.5}}`)
	want := wire.EpochMetrics{Epoch: 1, ValidAUC: 0.8, ValidAccuracy: 0.75, ValidLoss: 0.5}
	if got := s.ModelMetrics(epochs); *got != want {
		t.Errorf("metrics after training = %+v, want %+v", *got, want)
	}
	if got := epochs[0].ValidAUC; got != 0.7 {
		t.Errorf("the epoch's AUC = %v, want it to stay 0.7", got)
	}
}
