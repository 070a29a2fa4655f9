package table

import (
	"cmp"
	"hash/maphash"
	"math"
	"slices"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// With "data.columns.updated: $first", only a student's first attempt at a problem step counts. If that attempt is
// dropped, for example because it is a hint request, the later attempts are dropped too. Keeping them would bias the
// data, because an attempt after a hint is nearly always correct.

const laterAttemptReason = "an earlier attempt at the step is a hint or was left out"

// attemptPlace orders the attempts at a step.
type attemptPlace struct{ time, order, row int64 }

func (p attemptPlace) isBefore(q attemptPlace) bool {
	return cmp.Or(cmp.Compare(p.time, q.time), cmp.Compare(p.order, q.order), cmp.Compare(p.row, q.row)) < 0
}

// droppedAttempts records the steps at which an attempt is dropped.
type droppedAttempts struct {
	seed     maphash.Seed
	earliest map[uint64]attemptPlace // keyed by stepOf
	rows     int64                   // rows read so far in the current pass
}

// stepOf returns a hash of the student and the step of a row.
func (m *Mapper) stepOf(seed maphash.Seed, v *schema.Values) uint64 {
	item := value.ID(v[schema.FieldItem])
	if slices.Contains(m.c.MergeSpellings, settings.MergeItem) {
		item = value.Spelling(item)
	}
	student := value.ID(v[schema.FieldStudent])
	id := value.ID(v[schema.FieldID])
	return maphash.Comparable(seed, [3]string{student, id, item})
}

// findDroppedAttempts makes an extra pass over the input to find, for each step, the earliest attempt that is dropped.
func (r *Reader) findDroppedAttempts(read func(*Reader) error) error {
	found := &droppedAttempts{seed: maphash.MakeSeed(), earliest: map[uint64]attemptPlace{}}
	early := r.earlyReader(r.c, found.add)
	early.names = r.names
	early.Lookup = r.Lookup
	early.filters = slices.Clone(r.filters)
	early.voided = r.voided
	if err := read(early); err != nil {
		return err
	}
	if len(found.earliest) > 0 {
		r.attempts = found
		found.rows = 0 // the main pass counts the rows again
	}
	return nil
}

// add records the position of a row if m drops the row and it is the earliest dropped attempt at its step. It ignores
// voided xAPI statements, rows that are not attempts, and rows without an ID or a valid time.
func (d *droppedAttempts) add(m *Mapper, v *schema.Values) {
	d.rows++
	outcome := strings.TrimSpace(v[schema.FieldCorrect])
	_, dropReason, _ := m.Event(v)
	isDropped := dropReason != "" && dropReason != voidedReason && dropReason != voidingReason
	if !isDropped || !m.isAttempt(outcome) || !m.hasID(v) {
		return
	}
	at, fault := m.parseTime(strings.TrimSpace(v[schema.FieldTime]))
	if fault != nil {
		return
	}
	order, _ := parseOrder(strings.TrimSpace(v[schema.FieldOrder]))
	skill := m.names[schema.FieldSkill]
	if dropReason == phrase.Empty.Format(skill) || dropReason == phrase.Filtered.Format(skill) {
		order = math.MaxInt64 // sort this row last among rows with the same time, which may be the same attempt with a valid skill
	}
	step := m.stepOf(d.seed, v)
	place := attemptPlace{time: at, order: order, row: d.rows}
	if earliest, ok := d.earliest[step]; !ok || place.isBefore(earliest) {
		d.earliest[step] = place
	}
}

// isAttempt reports whether an outcome represents an attempt or a request for help. Other rows, such as page views and
// ungraded answers, do not affect later attempts.
func (m *Mapper) isAttempt(outcome string) bool {
	if word := strings.ToLower(outcome); strings.Contains(word, "hint") || strings.Contains(word, "help") {
		return true
	}
	// Tutors also log messages that are not answers.
	_, isAnswer, known := tutorOutcome(outcome)
	if known && !isAnswer {
		return false
	}
	return !m.IsMissing(outcome) && !slices.Contains(m.c.Correct.Drop, outcome) && m.unscoredReason(outcome) == ""
}

// followsDroppedAttempt reports whether an earlier attempt at the current row's step was dropped. If the current row
// precedes the dropped attempt, it removes the step from m.attempts.
func (m *Mapper) followsDroppedAttempt(v *schema.Values) bool {
	d := m.attempts
	step := m.stepOf(d.seed, v)
	dropped, ok := d.earliest[step]
	if !ok {
		return false
	}
	current := attemptPlace{time: m.event.Time, order: m.event.Order, row: d.rows}
	if dropped.isBefore(current) {
		return true
	}
	delete(d.earliest, step) // a kept attempt precedes the dropped attempt, so later attempts are ordinary duplicates
	return false
}

// HasDroppedAttempts reports whether the last call to Resolve dropped the first attempt at any step.
func (m *Mapper) HasDroppedAttempts() bool { return m.attempts != nil && len(m.attempts.earliest) > 0 }
