package consensus

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Entry is an applied entry of the log.
type Entry struct {
	Index   uint64
	Command *wire.Envelope // nil for Raft's internal entries
	Members []Member       // set if the entry changes the configuration
	// Missing means that this node lacks the entries up to Index, because it has deleted them or received a snapshot in
	// their place.
	Missing bool
}

// ReadApplied returns the first applied entry after the given index. If there is none yet, ok is false. It must not be
// called after Close.
func (n *Node) ReadApplied(after uint64) (e Entry, ok bool, err error) {
	index := after + 1
	if index > n.raft.AppliedIndex() {
		return e, false, nil
	}
	var entry raft.Log
	err = n.logs.GetLog(index, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return n.skipMissing(index)
	}
	if err != nil {
		return e, false, fmt.Errorf("read log entry %d: %w", index, err)
	}
	e.Index = index
	switch entry.Type {
	case raft.LogCommand:
		// Raft's AppliedIndex includes commands that the state machine has not finished applying.
		if index > n.fsm.applied.Load() && index > n.snapshotIndex() {
			return e, false, nil
		}
		env, err := state.Decode(entry.Data)
		if err != nil {
			return e, false, fmt.Errorf("log entry %d: %w", index, err)
		}
		e.Command = &env
	case raft.LogConfiguration:
		e.Members = membersOf(raft.DecodeConfiguration(entry.Data))
	default:
	}
	return e, true, nil
}

// skipMissing returns an Entry for the range of missing entries that starts at index. The range ends just before the
// oldest entry in the log, or at the newest snapshot if that was installed in place of the entries.
func (n *Node) skipMissing(index uint64) (e Entry, ok bool, err error) {
	first, err := n.logs.FirstIndex()
	if err != nil {
		return e, false, fmt.Errorf("read log: %w", err)
	}
	last := n.snapshotIndex()
	if first > index {
		last = first - 1
	}
	return Entry{Index: last, Missing: true}, last >= index, nil
}

// snapshotIndex returns the index of the last entry in the newest snapshot.
func (n *Node) snapshotIndex() uint64 {
	index, _ := strconv.ParseUint(n.raft.Stats()["last_snapshot_index"], 10, 64) // Raft exposes the index only as a string in Stats
	return index
}
