package wire

// UpdateLeftovers changes the list of leftovers. A leftover is an unreferenced blob that predates an erasure, and that may therefore
// contain an erased student. While nothing references it, no coordinator copies it or backs it up, and no disk with it is clean.
type UpdateLeftovers struct {
	// Add lists blobs. Every coordinator must then check its disk again, even if a blob was already listed.
	Add []string `json:"add,omitempty"`
	// Lift removes blobs from the list, because they were stored or referenced again.
	Lift []string `json:"lift,omitempty"`
	// DropThrough removes the blobs that were listed up to this Raft index, because every disk is clean.
	DropThrough uint64 `json:"drop_through,omitempty"`
}
