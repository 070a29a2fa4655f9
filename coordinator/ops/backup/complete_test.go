package backup_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/backup"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
)

// withDataset returns a cluster whose job has made a dataset with one part.
func withDataset(t *testing.T) (c *cluster, manifest, part string) {
	t.Helper()
	c = newCluster(t)
	part = c.put("events")
	manifest = c.put(`{"version":1,"parts":[{"hash":"` + part + `"}]}`)
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 1}}})
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Tasks: 1}}})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/s/0", Node: "w", Session: "s"}}})
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: "j/s/0", Token: c.index, Outputs: map[string]string{"dataset": manifest}})
	return c, manifest, part
}

func openNewest(t *testing.T, where string, keys atrest.Keys) (backup.Location, *backup.Manifest) {
	t.Helper()
	from, err := backup.Open(t.Context(), where, keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = from.Close() })
	m, err := backup.Read(t.Context(), from, "")
	if err != nil {
		t.Fatal(err)
	}
	return from, m
}

func TestSave_MarksSnapshotIncompleteIfBlobIsMissing(t *testing.T) {
	t.Parallel()
	for _, harm := range []string{"missing part", "corrupt part", "missing manifest", "corrupt manifest"} {
		c, manifest, lost := withDataset(t)
		if harm[8:] == "manifest" {
			lost = manifest
		}
		if c.blobs[lost] = []byte("altered"); harm[:7] == "missing" {
			delete(c.blobs, lost)
		}
		where := t.TempDir()
		s, err := backup.SaveTo(t.Context(), c, where, nil, nil)
		if !errors.Is(err, backup.ErrIncomplete) || len(s.Missing) != 1 || s.Missing[0].Hash != lost || s.Blobs != 1 {
			t.Fatalf("%s: got %+v, %v, want a snapshot with one blob that lacks %s", harm, s.Manifest, err, lost)
		}
		from, m := openNewest(t, where, nil)
		m.Missing = nil // simulate a manifest written by the previous release
		if err := backup.Check(t.Context(), from, m, nil); !errors.Is(err, backup.ErrIncomplete) || !slices.Equal(m.Missing, s.Missing) {
			t.Errorf("%s: check: got %v, %v, want %v", harm, m.Missing, err, s.Missing)
		}
		to := newCluster(t)
		if _, err := backup.Restore(t.Context(), from, m, nil, to, nil); !errors.Is(err, backup.ErrIncomplete) || len(to.blobs) > 0 {
			t.Errorf("%s: restore: got %d blobs, %v, want a refusal", harm, len(to.blobs), err)
		}
		if _, err := backup.RestoreIncomplete(t.Context(), from, m, nil, to, nil); err != nil || len(to.blobs) != 1 {
			t.Errorf("%s: accepted restore: got %d blobs, %v, want 1", harm, len(to.blobs), err)
		}
	}
}

func TestSave_DoesNotNeedErasedOrWrittenOffBlobs(t *testing.T) {
	t.Parallel()
	for _, command := range []wire.Number{wire.CmdErase, wire.CmdWriteOffBlob} {
		c, _, part := withDataset(t)
		c.apply(command, map[wire.Number]any{
			wire.CmdErase: wire.Erase{Removed: []string{part}}, wire.CmdWriteOffBlob: wire.WriteOffBlob{Hash: part, Reason: "lost"},
		}[command])
		delete(c.blobs, part)
		where := t.TempDir()
		if _, err := backup.SaveTo(t.Context(), c, where, nil, nil); err != nil {
			t.Fatalf("after %s: %v", command.Name(), err)
		}
		restored(t, where, nil)
	}
}

func TestSave_DoesNotOverwriteCompleteZipWithIncompleteSnapshot(t *testing.T) {
	t.Parallel()
	c, _, part := withDataset(t)
	path := filepath.Join(t.TempDir(), "all.zip")
	good, err := backup.SaveTo(t.Context(), c, path, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	delete(c.blobs, part)
	s, err := backup.SaveTo(t.Context(), c, path, nil, nil)
	if !errors.Is(err, backup.ErrIncomplete) || filepath.Base(s.Beside) != "all.incomplete.zip" {
		t.Fatalf("got %+v, %v, want an incomplete snapshot beside the file", s, err)
	}
	for where, want := range map[string]string{path: good.Name, s.Beside: s.Name} {
		if _, m := openNewest(t, where, nil); m.Name != want {
			t.Errorf("%s has %s, want %s", where, m.Name, want)
		}
	}
}

func TestPrune_KeepsOlderSnapshotsIfNewestIsIncomplete(t *testing.T) {
	t.Parallel()
	c, _, part := withDataset(t)
	p := openAging(t, "folder")
	oldest, good := p.save(t, c, nil), p.save(t, c, nil)
	p.age(keep)
	delete(c.blobs, part)
	incomplete, err := backup.SaveToStore(t.Context(), c, p, nil, nil)
	if !errors.Is(err, backup.ErrIncomplete) {
		t.Fatal(err)
	}
	prune := func(want ...string) {
		t.Helper()
		if _, err := backup.PruneStore(t.Context(), p, nil, keep, false); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, p.names(t, nil)); d != "" {
			t.Error(d)
		}
	}
	p.age(2 * keep)
	prune(oldest, good, incomplete.Name)
	c.put("events")
	prune(good, incomplete.Name, p.save(t, c, nil))
}

func TestRestoreBlob_ReadsEveryKindOfBackup(t *testing.T) {
	t.Parallel()
	for _, where := range []string{t.TempDir(), filepath.Join(t.TempDir(), "all.zip"), openAging(t, "bucket").where} {
		for _, keys := range []atrest.Keys{newKeys(t), nil} {
			c, _, part := withDataset(t)
			if _, err := backup.SaveTo(t.Context(), c, where, keys, nil); err != nil {
				t.Fatal(err)
			}
			delete(c.blobs, part)
			from, _ := openNewest(t, where, keys)
			if err := backup.RestoreBlob(t.Context(), from, part, c); err != nil || string(c.blobs[part]) != "events" {
				t.Errorf("%s with %d keys: got %q, %v", where, len(keys), c.blobs[part], err)
			}
			if err := backup.RestoreBlob(t.Context(), from, lake.Hash(nil), c); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s with %d keys: got %v for a blob that was never saved", where, len(keys), err)
			}
		}
	}
}

func TestRestoreBlob_RejectsACorruptFile(t *testing.T) {
	t.Parallel()
	c, _, part := withDataset(t)
	where := t.TempDir()
	if _, err := backup.SaveTo(t.Context(), c, where, nil, nil); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(where, "blobs", part[:2], part), []byte("altered"), 0o600); err != nil {
		t.Fatal(err)
	}
	from, _ := openNewest(t, where, nil)
	to := newCluster(t)
	if err := backup.RestoreBlob(t.Context(), from, part, to); !errors.Is(err, backup.ErrCorrupt) || len(to.blobs) > 0 {
		t.Errorf("got %d blobs, %v, want none and ErrCorrupt", len(to.blobs), err)
	}
}
