package retention

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// addVersion adds a version to the state through a snapshot, which needs no job and no signature.
func (c *cluster) addVersion(version wire.ModelVersion) {
	c.t.Helper()
	record, err := json.Marshal(map[string]any{"table": "versions", "record": version})
	if err != nil {
		c.t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if _, err := c.state.Read().WriteTo(&snapshot); err != nil {
		c.t.Fatal(err)
	}
	records, _, _ := bytes.Cut(snapshot.Bytes(), []byte(`{"end":true`))
	count := bytes.Count(records, []byte("\n"))
	text := fmt.Appendf(records, "%s\n{\"end\":true,\"count\":%d}\n", record, count)
	if err := c.state.Restore(bytes.NewReader(text)); err != nil {
		c.t.Fatal(err)
	}
}

func TestDroppedWeights_AreListedAndNotKeptByTheirManifest(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.eraseAt("ada", time.Now())
	dropped := c.write("dropped weights")
	droppedManifest := c.write(wire.ModelManifest{Weights: dropped})
	c.run("first", "weekly", map[string]string{"manifest": droppedManifest})
	c.addVersion(wire.ModelVersion{Model: "tutor", Version: 1, Manifest: droppedManifest, Remaining: &wire.RemainingData{}})
	serving := c.write("weights that serve until the deadline")
	servingManifest := c.write(wire.ModelManifest{Weights: serving})
	c.addVersion(wire.ModelVersion{Model: "tutor", Version: 2, Manifest: servingManifest, Weights: serving, Remaining: &wire.RemainingData{}})

	got := DroppedWeights(t.Context(), c.state.Read(), c.files)
	if diff := cmp.Diff(map[string]bool{dropped: true}, got); diff != "" {
		t.Errorf("DroppedWeights() (-want +got):\n%s", diff)
	}
	c.sweep()
	for hash, want := range map[string]bool{dropped: false, droppedManifest: true, serving: true} {
		if _, isStored := c.files.held[hash]; isStored != want {
			t.Errorf("blob %s is stored = %t, want %t", hash, isStored, want)
		}
	}
}
