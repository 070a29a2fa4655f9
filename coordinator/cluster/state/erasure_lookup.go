package state

import (
	"bytes"
	"slices"

	"cohort/coordinator/wire"
)

// irregularSegment marks a segment that may have a student id for which wire.IsRegularID is false. The attempt index cannot
// find such an id by a lookup, so every erasure reads the segment. noteSpellings has a second reason for the mark.
type irregularSegment struct {
	First uint64 `json:"first"`
}

// markSegmentsIrregular marks the segments that were sealed below wire.LevelScale. The next erasure unmarks the regular ones.
func (t *tx) markSegmentsIrregular() {
	for _, s := range listRecords[wire.AttemptSegment](nil, t.Txn, tableSegments, "id") {
		t.put(tableIrregular, &irregularSegment{s.First})
	}
}

// noteSpellings marks a new segment if it has an irregular id or an attempt that was emptied in the tail. The segment may have been
// written before the attempt was emptied, while an index has taken the empty attempt from the tail.
func (t *tx) noteSpellings(first uint64, sealed []*attempt) {
	escapesLookup := func(a *attempt) bool { return a.Student == "" || !wire.IsRegularID(a.Student) }
	if t.level() >= wire.LevelScale && slices.ContainsFunc(sealed, escapesLookup) {
		t.put(tableIrregular, &irregularSegment{first})
	}
}

// updateSpellings stores what an erasure has found out about the spellings in the segments that it has read.
func (t *tx) updateSpellings(c wire.Erase) {
	for _, first := range c.Regular {
		if s := firstRecord[irregularSegment](t.Txn, tableIrregular, "id", first); s != nil {
			must(0, t.Delete(tableIrregular, s))
		}
	}
	for _, found := range c.Spellings {
		had := firstRecord[wire.ErasureLookup](t.Txn, tableLookups, "id", found.ID)
		if had == nil {
			continue
		}
		masks := slices.Concat(had.Masks, found.Masks)
		slices.SortFunc(masks[1:], bytes.Compare)
		t.put(tableLookups, &wire.ErasureLookup{ID: had.ID, Masks: slices.CompactFunc(masks, bytes.Equal)})
	}
}

// addLookups stores the lookups of the students whom this command has added.
func (t *tx) addLookups(c wire.ForgetStudents) {
	// A restore may have replaced the key since the leader computed the masks.
	if t.level() < wire.LevelScale || c.LookupKey != wire.LookupKeyID((&View{txn: t.Txn}).AuditKey()) {
		return
	}
	for _, l := range c.Lookups {
		if f := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", l.ID); f != nil && f.CreateIndex == t.index && len(l.Masks) > 0 {
			t.put(tableLookups, &l)
		}
	}
}

func (t *tx) dropLookup(id string) {
	if l := firstRecord[wire.ErasureLookup](t.Txn, tableLookups, "id", id); l != nil {
		must(0, t.Delete(tableLookups, l))
	}
}

// dropErasureLookups deletes the lookups that no coordinator needs any more.
func (t *tx) dropErasureLookups(c wire.DropErasureLookups) (string, *wire.Error) {
	for _, l := range listRecords[wire.ErasureLookup](nil, t.Txn, tableLookups, "id") {
		if f := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", l.ID); f.Erased != 0 && f.ModifyIndex <= c.Through {
			t.dropLookup(l.ID)
		}
	}
	return "", nil
}

// subtractedSums returns the records of item sums after an erasure. It refuses sums that have changed since the leader read
// them. Every erasure changes the sums that it affects, so a student's part is never subtracted twice.
func (t *tx) subtractedSums(all []wire.SubtractedSums) (records []*wire.QuestionSums, refusal *wire.Error) {
	for _, s := range all {
		had := firstRecord[wire.QuestionSums](t.Txn, tableQuestions, "id", s.Model, uint64(s.Version))
		if had == nil || had.ModifyIndex != s.CheckIndex {
			return nil, refuseWith(wire.CodeConflict, "the item sums of %s@%d have changed", s.Model, s.Version)
		}
		next := *had
		if s.Blob != had.Blob {
			next.Blob, next.Bases = s.Blob, "" // the new blob is self-contained, and the old layers have the student's part
		}
		next.ModifyIndex = t.index
		records = append(records, &next)
	}
	return records, nil
}

// ErasureLookup returns the lookup of a forgotten student's record. ok is false if the student must be searched without the index.
func (v *View) ErasureLookup(id string) (l *wire.ErasureLookup, ok bool) {
	return getRecord[wire.ErasureLookup](v, nil, tableLookups, id)
}

// IrregularSegments returns the first positions of the segments that may have an id for which wire.IsRegularID is false. It is
// complete from wire.LevelScale on.
func (v *View) IrregularSegments() (firsts []uint64) {
	for s := range eachRecord[irregularSegment](v, tableIrregular, "id") {
		firsts = append(firsts, s.First)
	}
	return firsts
}

// AllQuestions lists the item sums of all versions.
func (v *View) AllQuestions() []*wire.QuestionSums {
	return allRecords[wire.QuestionSums](v, nil, tableQuestions, "id")
}
