package consensus

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// replay estimates how long the next start would take to replay the log. The estimate is the time that this process
// took to apply the same commands. A snapshot shortens the replay, but also takes time to save and load.
type replay struct {
	applying atomic.Int64 // nanoseconds spent applying the commands since the last snapshot
	saving   atomic.Int64 // nanoseconds that the newest snapshot took to save or to load
}

// minReplayRatio limits how often snapshots are saved: the estimated replay time must exceed this multiple of the time
// that a snapshot takes. Snapshots thus stay a small fraction of the work, however large the state grows.
const minReplayRatio = 4

// isDue reports whether a snapshot should be saved, because the replay would take longer than limit and much longer
// than a snapshot.
func (r *replay) isDue(limit time.Duration) bool {
	return r.applying.Load() > max(int64(limit), minReplayRatio*r.saving.Load())
}

// replayInterval is how often the estimated replay time is checked.
const replayInterval = time.Second

// boundReplay saves snapshots while the node runs, so that replaying the log after a crash takes little more than
// limit. Raft itself only counts entries, but some entries take a hundred times as long to apply as others.
func (n *Node) boundReplay(limit time.Duration) {
	ticker := time.NewTicker(replayInterval)
	defer ticker.Stop()
	for {
		select {
		case <-n.stopped:
			return
		case <-ticker.C:
		}
		n.CaughtUp() // releases the ballast once the node has caught up
		if n.fsm.replay.isDue(limit) {
			_ = n.save() // Raft has logged the error, and the next tick retries
		}
	}
}

// shutdownReplayLimit is the estimated replay time above which a graceful shutdown saves a snapshot.
const shutdownReplayLimit = 50 * time.Millisecond

// SaveIfDue saves a snapshot if the next start would otherwise spend a long time replaying the log. If the disk has a
// fault, it returns that error instead of waiting.
func (n *Node) SaveIfDue() error {
	if n.dir == "" || !n.fsm.replay.isDue(shutdownReplayLimit) {
		return nil
	}
	if n.disk != nil {
		if err := n.disk.Fault(); err != nil {
			return err
		}
	}
	return n.save()
}

// save takes a snapshot of the state now. It returns early if the node closes.
func (n *Node) save() error {
	n.compacting.Lock()
	defer n.compacting.Unlock()
	err := n.takeSnapshot()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return nil
	}
	return translateRaftError(err)
}

// takeSnapshot asks Raft for a snapshot and returns Raft's error. It returns nil early if the node closes. The caller
// holds n.compacting.
func (n *Node) takeSnapshot() error {
	done, ok := n.operations.begin(func() raft.Future { return n.raft.Snapshot() })
	if !ok {
		return nil
	}
	select {
	case err := <-done:
		return err
	case <-n.stopped:
		return nil
	}
}

// ballastSize is how much a starting member can allocate before the garbage collector runs. The heap is small at
// startup, so the collector would otherwise run many times a second and use 40% of the replay's CPU time.
const ballastSize = 64 << 20
