package state

import (
	"bytes"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// irregularSegment marks a segment of the attempt log that every erasure must scan in full. Such a segment may contain
// a student ID that is not in normalized form, which a lookup in the attempt index would miss (see wire.IsRegularID). A
// segment is also marked if one of its attempts was erased before it was sealed; see markIfIrregular.
type irregularSegment struct {
	First uint64 `json:"first"`
}

// markSegmentsIrregular marks all existing segments as irregular when the cluster reaches featurelevel.Scale. The next
// erasure unmarks the segments that turn out to be regular.
func (t *tx) markSegmentsIrregular() {
	for _, s := range listRecords[wire.AttemptSegment](nil, t.Txn, tableSegments, "id") {
		t.put(tableIrregular, &irregularSegment{First: s.First})
	}
}

// markIfIrregular marks a new segment as irregular, so that erasures scan it instead of trusting the index. It does so if
// a student ID is not in normal form, or if an erasure emptied an attempt before it was sealed. The segment's blob may
// be older than that erasure and still have the student's data, while the index has only the emptied attempt.
func (t *tx) markIfIrregular(first uint64, sealed []*attempt) {
	escapesLookup := func(a *attempt) bool { return a.Student == "" || !wire.IsRegularID(a.Student) }
	if t.level() >= featurelevel.Scale && slices.ContainsFunc(sealed, escapesLookup) {
		t.put(tableIrregular, &irregularSegment{First: first})
	}
}

// updateSpellings stores what an erasure found while scanning segments: which segments are regular, and other spellings
// of the erased students' IDs.
func (t *tx) updateSpellings(c wire.Erase) {
	for _, first := range c.Regular {
		if s := firstRecord[irregularSegment](t.Txn, tableIrregular, "id", first); s != nil {
			t.remove(tableIrregular, s)
		}
	}
	for _, found := range c.Spellings {
		old := firstRecord[wire.ErasureLookup](t.Txn, tableLookups, "id", found.ID)
		if old == nil {
			continue
		}
		masks := slices.Concat(old.Masks, found.Masks)
		slices.SortFunc(masks[1:], bytes.Compare) // the original mask stays first
		masks = slices.CompactFunc(masks, bytes.Equal)
		t.put(tableLookups, &wire.ErasureLookup{ID: old.ID, Masks: masks})
	}
}

// addLookups stores a wire.ErasureLookup for each student that this command registered for erasure. The lookups let the
// erasure find the students in the attempt index.
func (t *tx) addLookups(c wire.ForgetStudents) {
	if t.level() < featurelevel.Scale {
		return
	}
	if c.LookupKey != wire.LookupKeyID(t.view().AuditKey()) {
		return // a restore has replaced the audit key since the leader used it to compute the masks
	}
	for _, lookup := range c.Lookups {
		student := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", lookup.ID)
		isNew := student != nil && student.CreateIndex == t.index
		if isNew && len(lookup.Masks) > 0 {
			t.put(tableLookups, &lookup)
		}
	}
}

func (t *tx) dropLookup(id string) {
	if l := firstRecord[wire.ErasureLookup](t.Txn, tableLookups, "id", id); l != nil {
		t.remove(tableLookups, l)
	}
}

// dropErasureLookups deletes the lookups of the erasures that were completed at or before Raft index c.Through. No
// coordinator needs those lookups anymore.
func (t *tx) dropErasureLookups(c wire.DropErasureLookups) (string, *wire.Error) {
	for _, l := range listRecords[wire.ErasureLookup](nil, t.Txn, tableLookups, "id") {
		student := firstRecord[wire.ForgottenStudent](t.Txn, tableForgotten, "id", l.ID)
		if student.Erased != 0 && student.ModifyIndex <= c.Through {
			t.dropLookup(l.ID)
		}
	}
	return "", nil
}

// subtractedSums returns the per-item statistics as they should be after an erasure. It returns an error if a record
// has changed since the leader read it. Every erasure updates the records that it affects, so a student's contribution
// is never subtracted twice.
func (t *tx) subtractedSums(all []wire.SubtractedSums) (records []*wire.QuestionSums, refusal *wire.Error) {
	for _, s := range all {
		old := t.itemSums(s.Model, s.Version)
		if old == nil || old.ModifyIndex != s.CheckIndex {
			return nil, refuseWith(wire.CodeConflict, "the item sums of %s@%d have changed", s.Model, s.Version)
		}
		next := *old
		if s.Blob != old.Blob {
			next.Blob = s.Blob
			next.Bases = "" // the new blob is self-contained, and the old base blobs still include the student
		}
		next.ModifyIndex = t.index
		records = append(records, &next)
	}
	return records, nil
}

// ErasureLookup returns the keys that locate an erased student in the attempt index, given the ID of the student's
// erasure record. ok is false if the student must be found without the index.
func (v *View) ErasureLookup(id string) (l *wire.ErasureLookup, ok bool) {
	return getRecord[wire.ErasureLookup](v, nil, tableLookups, id)
}

// IrregularSegments returns the first log position of each segment that may contain an ID for which wire.IsRegularID is
// false. The list is complete only at featurelevel.Scale and above.
func (v *View) IrregularSegments() (firsts []uint64) {
	for s := range eachRecord[irregularSegment](v, tableIrregular, "id") {
		firsts = append(firsts, s.First)
	}
	return firsts
}

// AllItemSums lists the item sums of all versions.
func (v *View) AllItemSums() []*wire.QuestionSums {
	return allRecords[wire.QuestionSums](v, nil, tableItemSums, "id")
}
