package state

import (
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// UnpackAll unpacks all jobs, and returns how many were packed. Tests compare an unpacked store with a packed store.
func (s *Store) UnpackAll() int {
	t := &tx{Txn: s.db.Txn(true)}
	packed := unpackedRecords[packedJob](t.Txn, tablePacked)
	for _, p := range packed {
		t.unpackJob(p.job)
	}
	t.Commit()
	return len(packed)
}

// NeedsReevaluation exposes needsReevaluation.
func (v *View) NeedsReevaluation(candidate *wire.ModelVersion) bool {
	return v.needsReevaluation(candidate)
}

// Commands returns the numbers of all commands, ascending.
func Commands() []wire.Number { return slices.Sorted(maps.Keys(commands)) }

// Records returns a pointer to each stored record, with the name of its table. A packed job is one record.
func (v *View) Records() map[any]string {
	records := map[any]string{}
	for _, table := range append(slices.Collect(maps.Keys(tablesByName())), tablePacked) {
		for _, r := range listUnpacked(&tx{Txn: v.txn}, table) {
			records[r] = table
		}
	}
	return records
}

// ResolveInputsAgain changes a store that has just loaded a snapshot, in the way that the releases below
// featurelevel.ExactSnapshots do.
func (s *Store) ResolveInputsAgain() {
	t := &tx{Txn: s.db.Txn(true)}
	for _, loaded := range listRecords[wire.Stage](nil, t.Txn, tableStages, "id") {
		if loaded.Waits > 0 || len(loaded.Resolved) > 0 {
			continue
		}
		stage := *loaded
		stage.Resolved = nil
		if len(stage.Inputs) > 0 {
			t.resolveInputs(&stage)
		}
		t.put(tableStages, &stage)
	}
	t.packTouchedJobs()
	t.Commit()
}

// SummariseErasures computes the summary without the memo.
func (v *View) SummariseErasures() *ErasureSummary { return v.summariseErasures() }
