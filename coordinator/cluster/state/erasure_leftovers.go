package state

import "cohort/coordinator/wire"

// leftover is an entry of the list that wire.UpdateLeftovers changes.
type leftover struct {
	Hash  string `json:"hash"`
	Index uint64 `json:"index"` // Raft index of the latest command that listed the blob
}

// updateLeftovers changes the list of unreferenced blobs that may contain erased students.
func (t *tx) updateLeftovers(c wire.UpdateLeftovers) (string, *wire.Error) {
	for _, hash := range c.Lift {
		if entry := firstRecord[leftover](t.Txn, tableLeftovers, "id", hash); entry != nil {
			t.remove(tableLeftovers, entry)
		}
	}
	if c.DropThrough > 0 {
		t.dropLeftovers(c.DropThrough)
	}
	for k, hash := range c.Add {
		if !isHash(hash) {
			return "", refuseWith(wire.CodeInvalid, "add[%d] is not a SHA-256 hash", k)
		}
		t.put(tableLeftovers, &leftover{Hash: hash, Index: t.index})
	}
	if len(c.Add) > 0 {
		t.reopenCleanups()
	}
	return "", nil
}

func (t *tx) dropLeftovers(through uint64) {
	for _, entry := range listRecords[leftover](nil, t.Txn, tableLeftovers, "id") {
		if entry.Index <= through {
			t.remove(tableLeftovers, entry)
		}
	}
}

// reopenCleanups withdraws the reports of clean disks for the latest erasure. A coordinator may have copied a blob before it was listed.
func (t *tx) reopenCleanups() {
	through := t.view().ErasedThrough()
	for _, disk := range t.view().CleanedDisks() {
		if through == 0 || disk.Through < through {
			continue
		}
		reopened := *disk
		reopened.Through = through - 1
		reopened.ModifyIndex = t.index
		t.put(tableCleanedDisks, &reopened)
	}
}

// IsLeftover reports whether a blob is listed as a leftover of an erasure. The state may have referenced the blob since.
func (v *View) IsLeftover(hash string) bool {
	return firstRecord[leftover](v.txn, tableLeftovers, "id", hash) != nil
}

// LeftoversThrough returns the Raft index of the newest entry in the list of leftovers, or 0 if the list is empty.
func (v *View) LeftoversThrough() (index uint64) {
	for entry := range eachRecord[leftover](v, tableLeftovers, "id") {
		index = max(index, entry.Index)
	}
	return index
}
