//go:build interop

package systemtest

import (
	"testing"

	"cohort/dataplane/table/logtest"
)

// GET /v1/students/{id}, /invocations, the Python client, MLflow's load_model and ONNX Runtime give the same
// predictions for 100 real students on the same date.
func TestInteropPredictions_AgreeOnEveryPath(t *testing.T) {
	log := logtest.RealLog(t, "mofacts_stats_events.csv.gz")
	var got struct {
		Paths map[string][][]float64
		// Untimed holds the predictions without the time column.
		Untimed [][]float64
	}
	peer(t, "paths_peer.py", map[string]any{"url": startCluster(t, 1).URL(), "log": log, "students": 100}, &got)
	want := got.Paths["students"]
	if len(want) != 100 {
		t.Fatalf("got %d students, want 100", len(want))
	}
	for _, path := range []string{"class", "invocations", "predict", "load_model", "onnx"} {
		t.Run(path, func(t *testing.T) {
			t.Logf("largest difference from the students' API: %.2g", farthest(t, want, got.Paths[path]))
		})
	}
	effect := 0.0
	for n, row := range want {
		for k, p := range row {
			effect = max(effect, p-got.Untimed[n][k], got.Untimed[n][k]-p)
		}
	}
	if effect < 0.01 {
		t.Errorf("times change a prediction by at most %.2g, want at least 0.01: the comparison does not test them", effect)
	}
}
