package consensus

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func TestTransport_RejectsResponsesOfAnotherMember(t *testing.T) {
	t.Parallel()
	var caller *transport
	lead, _ := overTCP(t, "c1", t.TempDir(), true, func(c *Config) { caller, _ = c.Transport.(*transport) })
	other, addr := overTCP(t, "c2", t.TempDir(), false)
	if err := other.Enter(lead.Cluster()); err != nil {
		t.Fatal(err)
	}
	at := raft.ServerAddress(addr)
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("c1"), Addr: []byte(caller.LocalAddr())}
	for id, want := range map[raft.ServerID]error{"c2": nil, "c3": errWrongMember} {
		for rpc, err := range map[string]error{
			"pre-vote": caller.RequestPreVote(id, at, &raft.RequestPreVoteRequest{RPCHeader: header}, &raft.RequestPreVoteResponse{}),
			"vote":     caller.RequestVote(id, at, &raft.RequestVoteRequest{RPCHeader: header}, &raft.RequestVoteResponse{}),
			"append":   caller.AppendEntries(id, at, &raft.AppendEntriesRequest{RPCHeader: header, Term: lead.Term()}, &raft.AppendEntriesResponse{}),
		} {
			if !errors.Is(err, want) {
				t.Errorf("%s for %s at the address of c2: got %v, want %v", rpc, id, err, want)
			}
		}
	}
}
