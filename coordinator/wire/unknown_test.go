package wire_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

// Unknown metrics must be omitted, because a client would mistake 0 for a measured loss, AUC or latency.
func TestMetrics_OmitUnknownValuesFromJSON(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		unknown, known any
		keys           []string
	}{
		{
			wire.JobView{},
			wire.JobView{Epoch: 1, Epochs: 2, Loss: 0.5, ValidAUC: 0.75, Rate: 1000},
			[]string{"epoch", "epochs", "loss", "valid_auc", "answers_per_second"},
		},
		{wire.ModelVersion{}, wire.ModelVersion{AUC: 0.75}, []string{"auc"}},
		{wire.LiveStats{}, wire.LiveStats{P99MS: 20, AUC: new(float64)}, []string{"p99_ms", "auc"}},
		{wire.Evaluation{}, wire.Evaluation{Spread: 0.02}, []string{"spread"}},
		{wire.Segment{}, wire.Segment{Candidate: wire.Measures{AUC: 0.7}, Baseline: wire.Measures{AUC: 0.6}}, []string{"candidate", "baseline"}},
	} {
		unknown, known := keysOf(t, c.unknown), keysOf(t, c.known)
		for _, key := range c.keys {
			if unknown[key] != nil || known[key] == nil {
				t.Errorf("%s of %T is %s where it is unknown, and %s where it is known", key, c.known, unknown[key], known[key])
			}
		}
	}
}

func keysOf(t *testing.T, v any) (keys map[string]json.RawMessage) {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &keys); err != nil {
		t.Fatal(err)
	}
	return keys
}
