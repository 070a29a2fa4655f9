package wire_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestGPURuns_RequiresNewWorkerAndClusterForBF16BeforeHopper(t *testing.T) {
	const before, after = featurelevel.AmpereBF16 - 1, featurelevel.AmpereBF16
	for name, c := range map[string]struct {
		capability      float64
		worker, cluster int
		want            bool
	}{
		"T4":                      {capability: 7.5, worker: after, cluster: after},
		"A100":                    {capability: 8, worker: after, cluster: after, want: true},
		"A10":                     {capability: 8.6, worker: after, cluster: after, want: true},
		"L4 of an old worker":     {capability: 8.9, worker: before, cluster: after},
		"L4 during the upgrade":   {capability: 8.9, worker: after, cluster: before},
		"H100 before the upgrade": {capability: 9, worker: before, cluster: before, want: true},
	} {
		versions := map[stagekind.Kind][]int{stagekind.Train: {stagekind.VersionAt(stagekind.Train, c.worker)}}
		n := wire.Node{GPUs: []wire.GPU{{Capability: c.capability}}, Stages: versions}
		trial := wire.Stage{Kind: stagekind.Trial, GPU: 100, Settings: json.RawMessage(`{"train":{"precision":"bf16"}}`)}
		if got := n.GPURuns(0, &trial, c.cluster); got != c.want {
			t.Errorf("%s runs bf16 = %v, want %v", name, got, c.want)
		}
	}
}
