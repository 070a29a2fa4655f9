package consensus

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// answer is a Raft future whose Error method blocks until the channel is closed.
type answer chan struct{}

func (a answer) Error() error { <-a; return nil }

// Close waits up to closeWait for pending operations. Callers that are still waiting after that get ErrUnknown.
func TestClose_WaitsForPendingOperations(t *testing.T) {
	t.Parallel()
	for name, after := range map[string]time.Duration{"answered": closeWait / 2, "never answered": 0} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, a := alone(t, "", state.New()), make(answer)
				found := make(chan error, 1)
				go func() { found <- n.await(t.Context(), func() raft.Future { return a }) }()
				synctest.Wait()
				if after > 0 {
					time.AfterFunc(after, func() { close(a) })
				} else {
					defer close(a)
				}
				begin := time.Now()
				if err := n.Close(); err != nil {
					t.Fatal(err)
				}
				took, err := time.Since(begin), <-found
				if after > 0 && (err != nil || took < after || took >= closeWait) || after == 0 && (!errors.Is(err, ErrUnknown) || took < closeWait) {
					t.Errorf("%v after %v", err, took)
				}
				if err := n.VerifyLeader(t.Context()); !errors.Is(err, ErrNotLeader) {
					t.Errorf("an operation after Close: %v", err)
				}
			})
		})
	}
}

// switchedLog is a log store that can simulate a full disk.
type switchedLog struct {
	raft.LogStore
	full atomic.Bool
}

func (l *switchedLog) StoreLogs(all []*raft.Log) error {
	if l.full.Load() {
		return syscall.ENOSPC
	}
	return l.LogStore.StoreLogs(all)
}

// A leader with a full disk returns ErrUnknown, so that clients retry on the next leader.
func TestPropose_ReturnsErrUnknownWhenLogWriteFails(t *testing.T) {
	t.Parallel()
	disk := &switchedLog{}
	n, _ := overTCP(t, "c1", t.TempDir(), true, func(c *Config) {
		c.WrapStores = func(l raft.LogStore, s raft.StableStore, p raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore) {
			disk.LogStore = l
			return disk, s, p
		}
	})
	propose(t, n)
	disk.full.Store(true)
	env, err := state.Envelope(wire.CmdStopJob, wire.StopJob{Job: "none"}, "ann", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Propose(t.Context(), env); !errors.Is(err, ErrUnknown) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
}
