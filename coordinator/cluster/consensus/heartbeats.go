package consensus

import "github.com/hashicorp/raft"

// SetHeartbeatHandler ignores Raft's handler, so that only Raft's main goroutine processes heartbeats.
//
// The handler would change the term on a connection's goroutine, without synchronization. The term could then decrease
// after a vote, which can lose committed entries (hashicorp/raft#695), or be saved after the log is closed, which
// panics (hashicorp/raft#717).
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// Consumer returns the requests for Raft's main goroutine, including heartbeats.
func (t *transport) Consumer() <-chan raft.RPC { return t.requests }

// forwardRequests passes on the requests that the network transport has received, until the transport is closed.
func (t *transport) forwardRequests() {
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			t.enqueue(rpc)
		case <-t.closed:
			return
		}
	}
}

// acknowledgeHeartbeats makes the transport respond to the current leader's heartbeats without waiting for Raft's main
// goroutine. Otherwise the leader would step down whenever its followers wait for their disks.
//
// The response is safe because it changes no state: Raft raises the term before it votes, so a follower that is still in
// the leader's term has not voted for a successor.
func (t *transport) acknowledgeHeartbeats(r *raft.Raft, conf *raft.Config) {
	header := raft.RPCHeader{ProtocolVersion: conf.ProtocolVersion, ID: []byte(conf.LocalID), Addr: t.EncodePeer(conf.LocalID, t.LocalAddr())}
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.pauses.noteRunning()
		heartbeat, ok := rpc.Command.(*raft.AppendEntriesRequest)
		if !ok || r.State() != raft.Follower || r.CurrentTerm() != heartbeat.Term {
			t.enqueue(rpc)
			return
		}
		// Pass a copy of the heartbeat to Raft, so that it resets its election timer. If other requests are waiting,
		// a later heartbeat resets the timer.
		if len(t.requests) == 0 {
			t.enqueue(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
		}
		rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: heartbeat.Term, LastLog: r.LastIndex(), Success: true}, nil)
	})
}
