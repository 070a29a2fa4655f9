package consensus

import (
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
	"cohort/dataplane/support/poll"
)

// hookedTransport lets a test observe and delay a member's messages.
type hookedTransport struct {
	fullTransport
	group *group
}

func (t hookedTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, r *raft.AppendEntriesRequest, got *raft.AppendEntriesResponse) error {
	if len(r.Entries) > 0 && t.group.losesEntries.Load() {
		return simnet.ErrLost
	}
	err := t.fullTransport.AppendEntries(id, to, r, got)
	if held := t.group.held.Load(); held != nil {
		<-*held
	}
	return err
}

func (t hookedTransport) InstallSnapshot(
	id raft.ServerID, to raft.ServerAddress, r *raft.InstallSnapshotRequest, got *raft.InstallSnapshotResponse, data io.Reader,
) error {
	err := t.fullTransport.InstallSnapshot(id, to, r, got, data)
	if err == nil && got.Success {
		t.group.snapshots.Add(1)
	}
	return err
}

// group is a simulated cluster of the voters c1 to c3.
type group struct {
	t         *testing.T
	net       *simnet.Network
	nodes     map[string]*Node
	held      atomic.Pointer[chan struct{}] // if set, responses block until the channel is closed
	snapshots atomic.Int64                  // number of installed snapshots

	losesEntries atomic.Bool // if set, only heartbeats arrive
}

// withGroup runs a test in simulated time, on a cluster whose leader is c1.
func withGroup(t *testing.T, test func(t *testing.T, g *group)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		g := &group{t: t, net: simnet.New(1), nodes: map[string]*Node{}}
		voters := []Peer{{"c1", "c1"}, {"c2", "c2"}, {"c3", "c3"}}
		for _, p := range voters {
			g.start(p.ID, voters)
		}
		g.elect("c1")
		test(t, g)
	})
}

func (g *group) start(id string, voters []Peer) {
	g.t.Helper()
	_, transport := g.net.Host(id).Raft()
	n, err := Open(Config{
		ID: id, Transport: hookedTransport{transport.(fullTransport), g}, Bootstrap: voters, Timings: DefaultTimings(), State: state.New(),
		Snapshots: Snapshots{Every: time.Hour, After: 1000, Keep: 2}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		g.t.Fatal(err)
	}
	g.nodes[id] = n
	g.t.Cleanup(func() {
		if err := n.Close(); err != nil {
			g.t.Error(err)
		}
		<-time.After(time.Second) // let the messages in flight arrive
	})
}

// leader waits until one of the given members is the leader, and returns it.
func (g *group) leader(ids ...string) (leader *Node) {
	g.t.Helper()
	poll.Until(g.t, "a leader", func() bool {
		for _, id := range ids {
			if leader = g.nodes[id]; leader.Barrier(g.t.Context()) == nil {
				return true
			}
		}
		return false
	})
	return leader
}

func (g *group) elect(id string) {
	g.t.Helper()
	poll.Until(g.t, id+" leads", func() bool {
		leader := g.leader("c1", "c2", "c3")
		if leader.id != id {
			_ = leader.TransferLeadership(g.t.Context(), id) // the next poll tries again
		}
		return leader.id == id
	})
}

func TestVerifyLeader_IgnoresResponsesToEarlierMessages(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		if err := g.nodes["c1"].VerifyLeader(t.Context()); err != nil {
			t.Fatal(err)
		}
		held := make(chan struct{})
		g.held.Store(&held)
		<-time.After(200 * time.Millisecond) // each follower responds to a heartbeat, and the response is held back
		g.net.Isolate("c1")
		time.AfterFunc(time.Millisecond, func() { close(held) })
		if err := g.nodes["c1"].VerifyLeader(t.Context()); err == nil {
			t.Error("an isolated leader was confirmed by responses that were sent before the check")
		}
	})
}

func TestVerifyLeader_IgnoresNonVoters(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		g.start("c4", nil)
		if err := g.nodes["c1"].Admit(t.Context(), Member{Peer: Peer{"c4", "c4"}}); err != nil {
			t.Fatal(err)
		}
		g.net.Isolate("c2")
		g.net.Isolate("c3")
		if err := g.nodes["c1"].VerifyLeader(t.Context()); err == nil {
			t.Error("a leader without a quorum of voters was confirmed")
		}
	})
}

func TestTransferLeadership_InterruptedTransfersLeaveTheLeaderUsable(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		for range 5 {
			g.net.Isolate("c1")
			for _, to := range []string{"c2", "c3"} {
				_ = g.nodes["c1"].TransferLeadership(t.Context(), to) // either fails, or c1 steps down on its own
			}
			g.leader("c2", "c3")
			g.net.Heal("c1")
			g.elect("c1")
		}
		level(t, g.nodes["c1"], 2)
	})
}

func TestAbdicate_LetsOtherMembersElectNewLeader(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		n := g.nodes["c1"]
		term := n.Term()
		n.Abdicate(term)
		if err := n.VerifyLeader(t.Context()); !errors.Is(err, ErrNotLeader) {
			t.Errorf("VerifyLeader = %v, want ErrNotLeader", err)
		}
		if got := g.leader("c1", "c2", "c3").Term(); got <= term {
			t.Errorf("the leader's term is %d, want more than %d", got, term)
		}
		g.elect("c1")
	})
}

func TestInstallSnapshot_IsNotRepeatedForALongerLog(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		old := g.nodes["c1"]
		g.net.Isolate("c1")
		for range 50 {
			old.raft.Barrier(0) // an entry that is never committed
		}
		leader := g.leader("c2", "c3")
		for to := 2; to <= 8; to++ {
			level(t, leader, to)
		}
		if err := leader.save(); err != nil {
			t.Fatal(err)
		}
		level(t, leader, 9)
		g.net.Heal("c1")
		poll.Until(t, "the former leader catches up", func() bool { return old.state.Read().Level() == 9 })
		if got := g.snapshots.Load(); got != 1 {
			t.Errorf("got %d snapshots, want 1", got)
		}
	})
}

func TestLimitBatch_LimitsTotalSizeOfEntries(t *testing.T) {
	t.Parallel()
	small, large := &raft.Log{Data: make([]byte, maxBatchBytes/2)}, &raft.Log{Data: make([]byte, 2*maxBatchBytes)}
	for _, c := range []struct {
		entries []*raft.Log
		want    int
	}{{nil, 0}, {[]*raft.Log{small, small, small}, 2}, {[]*raft.Log{large, small}, 1}, {[]*raft.Log{small, large}, 1}} {
		if got := len(limitBatch(c.entries)); got != c.want {
			t.Errorf("got %d of %d entries, want %d", got, len(c.entries), c.want)
		}
	}
}
