package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Keys of the stable store.
const (
	keyRejoined = "rejoined"     // see Node.WithholdVote
	keyVoteTerm = "LastVoteTerm" // Raft stores this key before each vote, including a vote for itself
)

var errVoteWithheld = errors.New("this member is still copying the log")

// WithholdVote keeps this member from voting, and from counting as caught up, until its log reaches index. The setting
// survives a restart. Early log entries may list the member as the only voter, so it could otherwise elect itself.
func (n *Node) WithholdVote(index uint64) error {
	if err := n.cluster.stable.SetUint64([]byte(keyRejoined), index); err != nil {
		return fmt.Errorf("store the log index that this member must reach before it votes: %w", err)
	}
	n.rejoined.Store(index)
	return nil
}

// withheldVotes is a stable store that refuses to store a vote while the member's vote is withheld. Raft does not cast
// a vote that it cannot store.
type withheldVotes struct {
	raft.StableStore
	node *Node
}

// SetUint64 stores a number.
func (v withheldVotes) SetUint64(key []byte, value uint64) error {
	if index := v.node.rejoined.Load(); index > 0 && string(key) == keyVoteTerm {
		if r := v.node.elections.raft.Load(); r == nil || r.LastIndex() < index {
			return errVoteWithheld
		}
	}
	return v.StableStore.SetUint64(key, value)
}
