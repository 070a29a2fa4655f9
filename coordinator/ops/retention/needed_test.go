package retention

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// checkList fails unless package blobrefs lists exactly the blobs that retention keeps.
func (c *cluster) checkList() []blobrefs.Blob {
	c.t.Helper()
	v := c.state.Read()
	kept, err := Needed(c.t.Context(), v, c.files, func(hash string) bool { _, ok := c.files.held[hash]; return ok })
	if err != nil {
		c.t.Fatal(err)
	}
	list, err := blobrefs.List(c.t.Context(), v, c.files.Get)
	if err != nil {
		c.t.Fatal(err)
	}
	var hashes []string
	for _, b := range list {
		hashes = append(hashes, b.Hash)
	}
	slices.Sort(hashes)
	if d := cmp.Diff(slices.Sorted(maps.Keys(kept)), hashes); d != "" {
		c.t.Errorf("kept by retention (-) and listed as needed (+): %s", d)
	}
	return list
}

func TestNeededList_MatchesBlobsKeptByRetention(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	notABlob := lake.Hash([]byte("the hash of one message of a shard"))
	base := c.write(lake.Extraction{Plan: c.write(lake.Plan{At: 1}), Dataset: c.dataset("superseded")})
	extraction := c.write(lake.Extraction{
		Base: base, Plan: c.write(lake.Plan{At: 2, Base: base}), Dataset: c.dataset("current"), Rejects: []string{c.write("rejects")},
	})
	shard := c.write("shard")
	shards := c.write(lake.ShardSet{
		Dataset: c.dataset("sharded"), Items: c.write("items"), Inputs: &dataplane.Inputs{Items: c.write("difficulties")},
		Shards: []lake.ShardInfo{{Hash: shard, Messages: []lake.Message{{Hash: notABlob}}}, {}},
	})
	features := c.write(lake.FeatureSet{Tables: []lake.FeatureTable{{Parts: []lake.TablePart{{Hash: c.write("table")}}}}})
	c.run("job", "weekly", map[string]string{"extraction": extraction, "shards": shards, "features": features})
	c.write("an upload that nothing refers to")
	before := c.checkList()

	delete(c.files.held, shard)
	after, err := blobrefs.List(t.Context(), c.state.Read(), c.files.Get)
	if d := cmp.Diff(before, after); err != nil || d != "" {
		t.Errorf("a missing shard changed the list: %v, %s", err, d)
	}
	delete(c.files.held, shards)
	after, err = blobrefs.List(t.Context(), c.state.Read(), c.files.Get)
	if err != nil || !slices.ContainsFunc(after, func(b blobrefs.Blob) bool { return b.Hash == shards && b.Unreadable }) {
		t.Errorf("got %+v, %v, want the missing manifest as unreadable", after, err)
	}
}

func TestFind_KeepsEverythingWhileAManifestIsLost(t *testing.T) {
	c := newCluster(t)
	manifest := c.dataset("class")
	c.run("j", "j", map[string]string{"dataset": manifest})
	delete(c.files.held, manifest)
	later := time.Now().Add(time.Hour)
	if f, err := Find(t.Context(), c.files, c.files, later, c.state.Read); err == nil {
		t.Fatalf("got %d blobs to remove, want an error", len(f.Unneeded))
	}
	if _, err := Find(t.Context(), c.files, c.files, time.Time{}.Add(-time.Hour), c.state.Read); err != nil {
		t.Errorf("with nothing old enough to remove: got %v, want no error", err)
	}
	c.must(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: manifest, Reason: "no backup"})
	if f, err := Find(t.Context(), c.files, c.files, later, c.state.Read); err != nil || len(f.Unneeded) != 1 {
		t.Errorf("after the write-off: got %v, %v, want the dataset's part", f.Unneeded, err)
	}
}

func TestFind_KeepsDeclaredBlobThatTextScanMisses(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	part := c.write("rows")
	escaped := fmt.Sprintf(`{"parts": [{"hash": "\u%04x%s"}]}`, part[0], part[1:]) // escaping one digit hides the hash from the text scan
	c.run("j", "j", map[string]string{"dataset": c.write(json.RawMessage(escaped))})
	unreferenced := c.write("an upload")
	f, err := Find(t.Context(), c.files, c.files, time.Now().Add(time.Hour), c.state.Read)
	if err != nil || !slices.Equal(f.Unneeded, []string{unreferenced}) {
		t.Errorf("got %v, %v; want only %s", f.Unneeded, err, unreferenced)
	}
}
