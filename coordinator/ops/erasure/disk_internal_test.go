package erasure

import (
	"context"
	"crypto/ed25519"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// fakeDisk counts the calls of its steps, of which one may fail. Its Raft log was never compacted.
type fakeDisk struct {
	Disk
	failing string
	calls   map[string]int
}

func (d *fakeDisk) run(step string) error {
	d.calls[step]++
	if step == d.failing {
		return errors.New("not yet")
	}
	return nil
}

func (*fakeDisk) Compacted() uint64 { return 0 }

func (d *fakeDisk) CleanIndex(context.Context, *state.View) error { return d.run("index") }

func (d *fakeDisk) RemoveLeftovers(context.Context, *state.View) error { return d.run("blobs") }

func (d *fakeDisk) ReportClean(context.Context, wire.CleanedDisk) error { return d.run("report") }

func (d *fakeDisk) CleanupSteps() (steps []CleanupStep) {
	for _, name := range []string{"shards", "compaction"} {
		steps = append(steps, func(context.Context, *state.View, uint64) error { return d.run(name) })
	}
	return steps
}

// newCleaningLeader returns a leader that has erased the student ada everywhere except on its disk.
func newCleaningLeader(t *testing.T, failing string) (*leader, *fakeDisk) {
	t.Helper()
	l := newLeader(t, wire.FeatureLevel)
	l.apply(wire.CmdForgetStudents, l.command("ada"))
	l.finish()
	disk := &fakeDisk{failing: failing, calls: map[string]int{}}
	l.Disk = disk
	return l, disk
}

func TestCleanOnce_RunsStepsIndependently(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failing    string
		isReplaced bool
		want       map[string]int
	}{
		{"blobs", false, map[string]int{"index": 1, "blobs": 3, "shards": 1, "compaction": 1}},
		{"index", false, map[string]int{"index": 3, "blobs": 1, "shards": 1, "compaction": 1}},
		{"blobs", true, map[string]int{"index": 1, "blobs": 3, "shards": 1}},
	} {
		l, disk := newCleaningLeader(t, c.failing)
		if c.isReplaced {
			l.apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: l.ID, Through: l.State.Read().ErasedThrough()})
		}
		var done cleanedSteps
		for range 3 {
			if l.cleanOnce(t.Context(), l.State.Read(), &done) == nil {
				t.Fatal("the disk counts as clean")
			}
		}
		if d := cmp.Diff(c.want, disk.calls); d != "" {
			t.Errorf("%+v: calls (-want +got):\n%s", c, d)
		}
		disk.failing = ""
		l.check(l.cleanOnce(t.Context(), l.State.Read(), &done))
		if disk.calls["compaction"] != 1 || disk.calls["report"] != 1 {
			t.Errorf("%+v: got the calls %v, want one compaction and one report", c, disk.calls)
		}
	}
}

// countedRemovals is a store that counts the removals of blobs.
type countedRemovals struct {
	lake.Blobs
	count int
}

func (c *countedRemovals) Remove(string) error {
	c.count++
	return nil
}

func TestCleanOnce_RemovesErasedFilesOncePerChange(t *testing.T) {
	t.Parallel()
	l, _ := newCleaningLeader(t, "blobs")
	store := &countedRemovals{Blobs: l.Blobs}
	l.Blobs = store
	var done cleanedSteps
	for k, file := range []string{"first", "second"} {
		l.apply(wire.CmdErase, wire.Erase{Removed: []string{lake.Hash([]byte(file))}})
		store.count = 0
		for range 3 {
			if l.cleanOnce(t.Context(), l.State.Read(), &done) == nil {
				t.Fatal("the disk counts as clean")
			}
		}
		if want := k + 1; store.count != want {
			t.Errorf("after the %s file: got %d removals, want %d", file, store.count, want)
		}
	}
}

func TestCertifyDue_WaitsOnlyForTheIndex(t *testing.T) {
	t.Parallel()
	for failing, want := range map[string]bool{"index": false, "blobs": true} {
		l, _ := newCleaningLeader(t, failing)
		l.Sign = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		public := l.Sign.Public().(ed25519.PublicKey)
		l.apply(wire.CmdPutKey, wire.PutKey{Key: wire.SigningKey{ID: wire.KeyID(public), Public: public}})
		err := l.certifyDue(t.Context(), l.State.Read())
		record, _ := l.State.Read().ForgottenStudent("ada")
		if _, got := l.State.Read().Erasure(nil, record); got != want {
			t.Errorf("while the step %q fails: certified is %t (%v), want %t", failing, got, err, want)
		}
	}
}
