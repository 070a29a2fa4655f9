package consensus

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// These settings turn automatic snapshots off.
var never = Snapshots{Every: time.Hour, After: 1 << 40}

// BenchmarkReplay measures the time from Open until a member has caught up, with 15,000 appended attempts in its log.
func BenchmarkReplay(b *testing.B) {
	const entries = 15_000
	dir := b.TempDir()
	n := openAlone(b, dir, never)
	level(b, n, wire.FeatureLevel)
	work := make(chan int)
	done := make(chan error)
	for range 64 {
		go func() {
			var err error
			for k := range work {
				a := wire.Attempt{ID: fmt.Sprint("a", k), Student: fmt.Sprint("student-", k%997), Item: fmt.Sprint("item-", k%211), Skill: fmt.Sprint("skill-", k%31), Correct: k%3 > 0}
				env, _ := state.Envelope(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{a}}, "app", fmt.Sprint("r", k))
				if _, e := n.Propose(b.Context(), env); e != nil {
					err = e
				}
			}
			done <- err
		}()
	}
	for k := range entries {
		work <- k
	}
	close(work)
	for range 64 {
		if err := <-done; err != nil {
			b.Fatal(err)
		}
	}
	if err := n.Close(); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		again := openAlone(b, dir, never)
		if err := again.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// openAlone opens the only member of a cluster, and waits until it has caught up.
func openAlone(t testing.TB, dir string, snapshots Snapshots) *Node {
	t.Helper()
	n, _ := overTCP(t, "c1", dir, true, func(c *Config) { c.Snapshots = snapshots })
	poll.Until(t, "c1 has caught up", n.CaughtUp)
	return n
}

// After a graceful shutdown, a member starts from a snapshot and has no commands to replay.
func TestSaveIfDue_TakesSnapshotOnlyIfReplayWouldBeSlow(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := openAlone(t, dir, never)
	level(t, n, wire.FeatureLevel)
	if err := n.SaveIfDue(); err != nil || n.snapshotIndex() != 0 {
		t.Errorf("a snapshot of %d entries was taken for a short log: %v", n.snapshotIndex(), err)
	}
	n.fsm.replay.applying.Store(int64(2 * shutdownReplayLimit))
	n.fsm.replay.saving.Store(int64(shutdownReplayLimit))
	if err := n.SaveIfDue(); err != nil || n.snapshotIndex() != 0 {
		t.Errorf("a snapshot of %d entries was taken that costs more than it saves: %v", n.snapshotIndex(), err)
	}
	n.fsm.replay.saving.Store(0)
	if err := n.SaveIfDue(); err != nil || n.snapshotIndex() == 0 {
		t.Fatalf("no snapshot was taken: %v", err)
	}
	if left := n.fsm.replay.applying.Load(); left != 0 {
		t.Errorf("%v of commands are left after the snapshot", time.Duration(left))
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	again := openAlone(t, dir, never)
	if got := len(again.state.Applied()); got > 0 || again.state.Read().Level() != wire.FeatureLevel {
		t.Errorf("%d kinds of commands were applied from the log, at level %d", got, again.state.Read().Level())
	}
}

// A snapshot is saved once the entries would take long to replay, even if there are only a few.
func TestSnapshot_IsTakenWhenReplayTimeExceedsLimit(t *testing.T) {
	t.Parallel()
	n := openAlone(t, t.TempDir(), Snapshots{Every: time.Hour, After: 1 << 40, Replay: time.Minute})
	level(t, n, wire.FeatureLevel)
	n.fsm.replay.applying.Store(int64(2 * time.Minute))
	poll.Until(t, "a snapshot", func() bool { return n.snapshotIndex() > 0 })
}
