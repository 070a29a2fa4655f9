package consensus

// Stats describes the progress of a member.
type Stats struct {
	Leader                  bool // it leads, and has not stalled
	Term                    uint64
	Applied, Last, Snapshot uint64 // indexes of the last applied entry, the last written entry and the newest snapshot (0 if none)
	Voters                  int
}

// Stats returns this member's current progress.
func (n *Node) Stats() Stats {
	s := Stats{
		Leader: n.IsLeader() && n.Stall() == nil, Term: n.raft.CurrentTerm(),
		Applied: n.raft.AppliedIndex(), Last: n.raft.LastIndex(), Snapshot: n.snapshotIndex(),
	}
	if ids, err := n.Voters(); err == nil {
		s.Voters = len(ids)
	}
	return s
}
