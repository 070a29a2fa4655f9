package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sort"
	"sync"

	"cohort/coordinator/wire"
)

// ErasureSummary is derived from the erasure records, their lookups and their certificates. The state keeps these records
// forever, so frequent work reads the summary instead. It is shared, and callers must not change it or its lists.
type ErasureSummary struct {
	Set   *wire.ForgottenSet // all erased students
	Count int                // the number of records
	// Digest identifies the content of Set. The progress of an erasure does not change it.
	Digest string

	Unfinished  []*wire.ForgottenStudent // the records whose field Erased is 0, ordered by ID
	Unredacted  []*wire.ForgottenStudent // the finished records whose field Redacted is false, ordered by ID
	Uncertified []*wire.ForgottenStudent // the records without a current certificate, ordered by ID; includes Unfinished

	LastRequested, LastErased int64 // the latest times in any record, in Unix milliseconds
	// OldestLookup is the lowest ModifyIndex of a finished record that still has a lookup, or 0.
	OldestLookup uint64

	finished []*wire.ForgottenStudent // ordered by ModifyIndex
}

// FinishedAfter returns the records of the erasures that were completed after a Raft index, oldest first.
func (s *ErasureSummary) FinishedAfter(index uint64) []*wire.ForgottenStudent {
	first := sort.Search(len(s.finished), func(k int) bool { return s.finished[k].ModifyIndex > index })
	return s.finished[first:]
}

// erasureMemo is the single record of tableErasureMemo. Every write to a summarised table replaces it with an empty memo, so all
// views that find the same memo have the same summary. The first reader computes it.
type erasureMemo struct {
	once    sync.Once
	summary *ErasureSummary
}

func erasureMemoTable() table {
	return newTable[erasureMemo](tableErasureMemo, newIndex("id", true, func(*erasureMemo) []byte { return textKey("memo") }))
}

func (t *tx) resetErasureMemo() { must(0, t.Insert(tableErasureMemo, &erasureMemo{})) }

// ErasureSummary returns the summary of all erasures. It takes constant time, except for the first call after a change.
func (v *View) ErasureSummary(w *Watch) *ErasureSummary {
	memo, ok := getRecord[erasureMemo](v, w, tableErasureMemo, "memo")
	if !ok { // a new state, which has no records
		return v.summariseErasures()
	}
	memo.once.Do(func() { memo.summary = v.summariseErasures() })
	return memo.summary
}

// ErasedThrough returns the index of the last command that completed a student's erasure, or 0 if there is none.
func (v *View) ErasedThrough() uint64 {
	finished := v.ErasureSummary(nil).finished
	if len(finished) == 0 {
		return 0
	}
	return finished[len(finished)-1].ModifyIndex
}

func (v *View) summariseErasures() *ErasureSummary {
	records := v.ForgottenStudents(nil)
	s := &ErasureSummary{Set: wire.NewForgottenSet(records), Count: len(records), Digest: digestErasures(records)}
	for _, record := range records {
		s.LastRequested = max(s.LastRequested, record.Requested)
		s.LastErased = max(s.LastErased, record.Erased)
		if _, isCertified := v.Erasure(nil, record); !isCertified {
			s.Uncertified = append(s.Uncertified, record)
		}
		if record.Erased == 0 {
			s.Unfinished = append(s.Unfinished, record)
			continue
		}
		s.finished = append(s.finished, record)
		if !record.Redacted {
			s.Unredacted = append(s.Unredacted, record)
		}
	}
	slices.SortStableFunc(s.finished, func(a, b *wire.ForgottenStudent) int { return cmp.Compare(a.ModifyIndex, b.ModifyIndex) })
	s.OldestLookup = v.findOldestLookup()
	return s
}

func (v *View) findOldestLookup() (index uint64) {
	for lookup := range eachRecord[wire.ErasureLookup](v, tableLookups, "id") {
		record := firstRecord[wire.ForgottenStudent](v.txn, tableForgotten, "id", lookup.ID)
		if record.Erased != 0 && (index == 0 || record.ModifyIndex < index) {
			index = record.ModifyIndex
		}
	}
	return index
}

// digestErasures hashes the fields that wire.NewForgottenSet reads. A Raft index could not identify the set, because a restore
// reuses indexes.
func digestErasures(records []*wire.ForgottenStudent) string {
	digest := sha256.New()
	var line []byte
	for _, record := range records {
		line = hex.AppendEncode(line[:0], record.Salt)
		line = append(line, ' ')
		line = append(line, record.ID...)
		for _, masked := range record.Masked {
			line = append(line, ',')
			line = append(line, masked...)
		}
		if record.Exact {
			line = append(line, " exact"...)
		}
		line = append(line, '\n')
		digest.Write(line)
	}
	return hex.EncodeToString(digest.Sum(nil))
}
