package table

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
)

// If data.columns.updated names a column, the newest record of an answer replaces the older ones. If a filter drops that
// record, the older records are dropped too. Otherwise an answer that was marked as invalid later would still count.
// This file serves mappings without an ID, and plans from below feature level 27. Otherwise markers do that; see Reader.Mark.

const filteredRevisionReason = "a newer record of the answer is excluded by data.filter"

// filteredRevisions records the answers that have a record which a filter drops.
type filteredRevisions struct {
	seed   maphash.Seed
	newest map[uint64]revision // the newest of these records, keyed by answerOf
	rows   int64               // rows read so far in the current pass
}

// revision orders the records of an answer. Of two records with the same Event.Updated, the later row is newer.
type revision struct{ updated, row int64 }

func (r revision) isBefore(s revision) bool {
	return cmp.Or(cmp.Compare(r.updated, s.updated), cmp.Compare(r.row, s.row)) < 0
}

// answerOf returns a hash that the records of one answer share, like dataplane.Event.AnswerKey. ok is false if the row has
// neither an ID nor an item.
func (m *Mapper) answerOf(seed maphash.Seed, v *schema.Values) (answer uint64, ok bool) {
	type timedStep struct {
		step        uint64
		time, order string
	}
	step := m.stepOf(seed, v)
	if m.hasID(v) {
		return step, true
	}
	key := timedStep{
		step:  step,
		time:  strings.TrimSpace(v[schema.FieldTime]),
		order: strings.TrimSpace(v[schema.FieldOrder]),
	}
	hasItem := !m.IsMissing(strings.TrimSpace(v[schema.FieldItem]))
	return maphash.Comparable(seed, key), hasItem
}

// findFilteredRevisions makes an extra pass over the input to find the records that the filters drop.
func (r *Reader) findFilteredRevisions(read func(*Reader) error) error {
	found := &filteredRevisions{seed: maphash.MakeSeed(), newest: map[uint64]revision{}}
	early := r.earlyReader(r.c, found.add)
	early.names = r.names
	early.Lookup = r.Lookup
	early.filters = slices.Clone(r.filters)
	if err := read(early); err != nil {
		return err
	}
	if len(found.newest) > 0 {
		r.revisions = found
		found.rows = 0 // the main pass counts the rows again
	}
	return nil
}

// add records the revision of a row if m's filters drop the row and it is the newest such record of its answer.
func (f *filteredRevisions) add(m *Mapper, v *schema.Values) {
	f.rows++
	updated, fault := m.parseUpdated(strings.TrimSpace(v[schema.FieldUpdated]))
	if fault != nil || m.filterCells(v) == "" {
		return
	}
	answer, ok := m.answerOf(f.seed, v)
	if !ok {
		return
	}
	if newest, known := f.newest[answer]; !known || updated >= newest.updated {
		f.newest[answer] = revision{updated: updated, row: f.rows}
	}
}

// precedesFilteredRevision reports whether a filter drops a newer record of the current row's answer.
func (m *Mapper) precedesFilteredRevision(v *schema.Values) bool {
	f := m.revisions
	answer, _ := m.answerOf(f.seed, v)
	newest, ok := f.newest[answer]
	current := revision{updated: m.event.Updated, row: f.rows}
	return ok && current.isBefore(newest)
}

// HasFilteredRevisions reports whether, in the last call to Resolve, a filter dropped a record that may replace another.
func (m *Mapper) HasFilteredRevisions() bool { return m.revisions != nil }
