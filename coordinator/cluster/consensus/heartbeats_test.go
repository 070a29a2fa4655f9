package consensus

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
)

// stallingDisk wraps Raft's stores, and can block one write.
type stallingDisk struct {
	raft.LogStore
	raft.StableStore
	stalls chan chan struct{} // the next write takes a channel from this queue, and blocks until that channel is closed
}

// stallNextWrite blocks the next write of a term or of log entries until resume is called.
func (d *stallingDisk) stallNextWrite() (resume func()) {
	resumed := make(chan struct{})
	d.stalls <- resumed
	return sync.OnceFunc(func() { close(resumed) })
}

func (d *stallingDisk) wait() {
	select {
	case resumed := <-d.stalls:
		<-resumed
	default:
	}
}

func (d *stallingDisk) SetUint64(key []byte, n uint64) error {
	d.wait()
	return d.StableStore.SetUint64(key, n)
}

func (d *stallingDisk) StoreLogs(logs []*raft.Log) error {
	d.wait()
	return d.LogStore.StoreLogs(logs)
}

// follower is member c2 of a cluster of three. The test sends the messages of c1 and c3.
type follower struct {
	*Node
	disk   *stallingDisk
	addr   raft.ServerAddress
	others *transport

	connections *atomic.Int64 // number of open connections that the follower has accepted
}

// startFollower must be called in a synctest bubble. The follower starts in term 1, with one log entry.
func startFollower(t *testing.T) *follower {
	t.Helper()
	network, log := simnet.New(1), slog.New(slog.DiscardHandler)
	connections := new(atomic.Int64)
	connect := func(id string) *transport {
		host := network.Host(id)
		l := countingListener{host.Listen(7000), connections}
		tr, err := NewTransportOver(l, l.Addr().String(), host.Dial, log)
		if err != nil {
			t.Fatal(err)
		}
		return tr.(*transport)
	}
	own := connect("c2")
	f := &follower{disk: &stallingDisk{stalls: make(chan chan struct{}, 1)}, addr: own.LocalAddr(), others: connect("c1"), connections: connections}
	var err error
	f.Node, err = Open(Config{
		ID: "c2", Dir: t.TempDir(), Transport: own, Timings: DefaultTimings(), State: state.New(), Logger: log,
		Bootstrap: []Peer{{"c1", "10.9.9.1:7000"}, {"c2", string(f.addr)}, {"c3", "10.9.9.3:7000"}},
		WrapStores: func(l raft.LogStore, s raft.StableStore, p raft.SnapshotStore) (raft.LogStore, raft.StableStore, raft.SnapshotStore) {
			f.disk.LogStore, f.disk.StableStore = l, s
			return f.disk, f.disk, p
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	f.others.stream.cluster.Store(f.cluster)
	t.Cleanup(func() {
		if err := errors.Join(f.others.Close(), f.Close()); err != nil {
			t.Error(err)
		}
	})
	return f
}

func headerOf(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id + ":7000")}
}

// heartbeat sends a heartbeat from c1.
func (f *follower) heartbeat(term uint64) (got raft.AppendEntriesResponse, err error) {
	err = f.others.AppendEntries("c2", f.addr, &raft.AppendEntriesRequest{RPCHeader: headerOf("c1"), Term: term}, &got)
	return got, err
}

// replicate sends the second log entry from c1.
func (f *follower) replicate(term uint64) (got raft.AppendEntriesResponse, err error) {
	err = f.others.AppendEntries("c2", f.addr, &raft.AppendEntriesRequest{
		RPCHeader: headerOf("c1"), Term: term, PrevLogEntry: 1, PrevLogTerm: 1,
		Entries: []*raft.Log{{Index: 2, Term: term, Type: raft.LogNoop}},
	}, &got)
	return got, err
}

// requestVote asks for a vote for c3.
func (f *follower) requestVote(term uint64) (got raft.RequestVoteResponse, err error) {
	err = f.others.RequestVote("c2", f.addr, &raft.RequestVoteRequest{
		RPCHeader: headerOf("c3"), Term: term, LastLogIndex: 1, LastLogTerm: 1, LeadershipTransfer: true,
	}, &got)
	return got, err
}

// A delayed heartbeat from c1 must not lower the term after the follower has voted for c3. Otherwise the follower would
// accept c1's entry and c1 would commit it, while c3 became the leader without that entry.
func TestHeartbeat_DoesNotUndoAVoteInALaterTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		resume := f.disk.stallNextWrite()
		var calls sync.WaitGroup
		calls.Go(func() {
			if _, err := f.heartbeat(2); err != nil {
				t.Error(err)
			}
		})
		synctest.Wait()
		calls.Go(func() {
			if got, err := f.requestVote(3); err != nil || !got.Granted {
				t.Errorf("vote in term 3: granted %t, %v; want it granted", got.Granted, err)
			}
		})
		synctest.Wait()
		resume()
		calls.Wait()

		if got, err := f.heartbeat(2); err != nil || got.Success || got.Term != 3 {
			t.Errorf("heartbeat of term 2: success %t in term %d, %v; want a rejection in term 3", got.Success, got.Term, err)
		}
		if got, err := f.replicate(2); err != nil || got.Success {
			t.Errorf("entry of term 2: success %t, %v; want a rejection", got.Success, err)
		}
	})
}

// Close must wait until a heartbeat's new term is saved, because Raft panics if it cannot save a term.
func TestHeartbeat_SavesItsTermBeforeTheLogIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		resume := f.disk.stallNextWrite()
		var calls sync.WaitGroup
		calls.Go(func() { _, _ = f.heartbeat(2) }) // the follower may close before it responds
		synctest.Wait()
		calls.Go(func() {
			if err := f.Close(); err != nil {
				t.Error(err)
			}
		})
		synctest.Wait()
		resume()
		calls.Wait()
		if got := f.Term(); got != 2 {
			t.Errorf("got term %d, want 2", got)
		}
	})
}

func TestHeartbeat_IsAcknowledgedWhileTheDiskStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startFollower(t)
		timeout := DefaultTimings().Heartbeat
		ticker := time.NewTicker(timeout / 10)
		defer ticker.Stop()
		sendHeartbeats := func(when string) {
			for range 50 { // 50 ticks last five heartbeat timeouts
				<-ticker.C
				if id, _ := f.Leader(); id != "c1" {
					t.Fatalf("%s: the leader is %q, want c1", when, id)
				}
				if got, err := f.heartbeat(2); err != nil || !got.Success || got.Term != 2 || string(got.ID) != "c2" {
					t.Fatalf("%s: success %t in term %d from %q, %v; want success in term 2 from c2", when, got.Success, got.Term, got.ID, err)
				}
			}
		}
		if _, err := f.heartbeat(2); err != nil {
			t.Fatal(err)
		}
		sendHeartbeats("before the stall")

		resume := f.disk.stallNextWrite()
		var call sync.WaitGroup
		defer call.Wait()
		defer resume()
		call.Go(func() { _, _ = f.replicate(2) }) // times out
		sendHeartbeats("during the stall")
		if last, _ := f.LogIndexes(); last != 1 {
			t.Fatalf("the log has %d entries during the stall, want 1", last)
		}
		resume()
		sendHeartbeats("after the stall")
	})
}
