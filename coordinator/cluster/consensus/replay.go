package consensus

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// replay estimates how long the next start would take to apply the log, by what the same commands have taken now.
// A snapshot shortens that, but to save and load it takes time, too.
type replay struct {
	applying atomic.Int64 // nanoseconds spent on commands that no snapshot has yet
	saving   atomic.Int64 // nanoseconds that the newest snapshot took to save or to load
}

// snapshotsWorth is how many times as long as a snapshot the replay must take before another is saved: so snapshots
// take a small part of the work, however large the state has become.
const snapshotsWorth = 4

// isDue reports whether a snapshot should be saved: the replay would take longer than limit, and is worth it.
func (r *replay) isDue(limit time.Duration) bool {
	return r.applying.Load() > max(int64(limit), snapshotsWorth*r.saving.Load())
}

// replayInterval is the time between two looks at how long a replay would take.
const replayInterval = time.Second

// boundReplay saves snapshots while the node runs, so that a start after a kill takes little longer than limit to
// apply the log. Raft itself counts only entries, of which some take a hundred times as long as others.
func (n *Node) boundReplay(limit time.Duration) {
	ticker := time.NewTicker(replayInterval)
	defer ticker.Stop()
	for {
		select {
		case <-n.stopped:
			return
		case <-ticker.C:
		}
		n.CaughtUp() // drops the ballast
		if n.fsm.replay.isDue(limit) {
			_ = n.save() // raft has logged the error; the next tick tries again
		}
	}
}

// stopLimit is how long the log may take to apply before an orderly end saves a snapshot for the next start.
const stopLimit = 50 * time.Millisecond

// SaveIfDue saves a snapshot if the next start would otherwise take long to apply the log. It does not wait for a faulty disk.
func (n *Node) SaveIfDue() error {
	if n.dir == "" || !n.fsm.replay.isDue(stopLimit) {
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
	done, ok := n.operations.begin(func() raft.Future { return n.raft.Snapshot() })
	if !ok {
		return nil
	}
	select {
	case err := <-done:
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			return nil
		}
		return translateRaftError(err)
	case <-n.stopped:
		return nil
	}
}

// ballastSize is how much a starting member lets pile up before the garbage collector runs. The heap is small then,
// and the collector would run many times a second, for two fifths of a replay's processor time.
const ballastSize = 64 << 20

// ballast is memory that counts for the garbage collector and that nobody writes to, so that the machine has to give
// none for it. It goes when the member has caught up.
type ballast struct{ held atomic.Pointer[[]byte] }

func (b *ballast) take() {
	memory := make([]byte, ballastSize)
	b.held.Store(&memory)
}

func (b *ballast) drop() { b.held.Store(nil) }
