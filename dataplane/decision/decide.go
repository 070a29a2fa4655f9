// Package decision has the rules that turn a pipeline's stored records into its answers. See worker/extract/DESIGN.md.
package decision

import (
	"cmp"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Policy has the settings that decide which answers a pipeline's stored records give.
type Policy struct {
	Moves MoveRule
	// FirstTry and Options replace the values of all answers, unless they are zero.
	FirstTry bool
	Options  uint8
}

// Omitted counts the stored records that are not in the dataset.
type Omitted struct {
	Hidden    int64 `json:"hidden,omitempty"`    // answers that data.filter has set aside, wholly or for some of their skills
	Withdrawn int64 `json:"withdrawn,omitempty"` // answers whose newest record the job excludes
	Markers   int64 `json:"markers,omitempty"`
}

// Add adds the counts of other students.
func (o *Omitted) Add(other Omitted) {
	o.Hidden += other.Hidden
	o.Withdrawn += other.Withdrawn
	o.Markers += other.Markers
}

// Decide returns a student's answers, given the student's stored records and the moves among all students. First reads, increments
// and rereads all end with this function. The records must have only the newest revision of each answer (see lake.Events.Revises), and
// are overwritten.
func (p Policy) Decide(records []dataplane.Event, moves Moves) (answers []dataplane.Event, omitted Omitted) {
	answers, omitted = omitInvisible(moves.Remove(records))
	if !p.FirstTry && p.Options == 0 {
		return answers, omitted
	}
	for k := range answers {
		answers[k].FirstTry = answers[k].FirstTry || p.FirstTry
		if p.Options != 0 {
			answers[k].Options = p.Options
		}
	}
	return answers, omitted
}

// omitInvisible removes a student's markers, withdrawn answers and hidden records, in place.
func omitInvisible(records []dataplane.Event) (visible []dataplane.Event, omitted Omitted) {
	if areAllVisible(records) {
		return records, omitted
	}
	markers := FindMarkers(records)
	var counted AnswerCounter
	visible = records[:0]
	for _, e := range records {
		switch {
		case IsMarker(e.State):
			omitted.Markers++
			if e.State == Withdrawn {
				omitted.Withdrawn++
			}
		case markers.Withdraws(&e):
			omitted.Withdrawn += counted.Add(&e)
		case IsHidden(e.State):
			omitted.Hidden += counted.Add(&e)
		default:
			visible = append(visible, e)
		}
	}
	return visible, omitted
}

func areAllVisible(records []dataplane.Event) bool {
	for k := range records {
		if records[k].State != Visible {
			return false
		}
	}
	return true
}

// Markers has the version of the newest marker of each of a student's answers, by MatchKey.
type Markers map[dataplane.AnswerKey]Version

// FindMarkers returns the markers among a student's records.
func FindMarkers(records []dataplane.Event) (markers Markers) {
	for k := range records {
		e := &records[k]
		if !IsMarker(e.State) {
			continue
		}
		if markers == nil {
			markers = Markers{}
		}
		key := MatchKey(e)
		if newest, ok := markers[key]; !ok || VersionOf(e).Compare(newest) > 0 {
			markers[key] = VersionOf(e)
		}
	}
	return markers
}

// Withdraws reports whether a record's answer has a newer marker. A marker with an equal version withdraws nothing, because
// it may stand for another skill of the answer.
func (m Markers) Withdraws(record *dataplane.Event) bool {
	if len(m) == 0 {
		return false
	}
	version, ok := m[MatchKey(record)]
	return ok && version.Compare(VersionOf(record)) > 0
}

// MatchKey identifies an event's answer in any read of a source, which may write an item as 12 or 12.0.
func MatchKey(e *dataplane.Event) dataplane.AnswerKey {
	key, _ := e.AnswerKey()
	key.Item = value.WithoutDecimals(key.Item)
	return key
}

// CompareKeys orders the results of MatchKey.
func CompareKeys(a, b dataplane.AnswerKey) int {
	return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Item, b.Item), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Order, b.Order))
}

// AnswerCounter counts the answers in a student's events, which must be in canonical order.
type AnswerCounter struct {
	last    dataplane.AnswerKey
	hasLast bool
}

// Add returns 1 if an event starts an answer, and otherwise 0.
func (c *AnswerCounter) Add(e *dataplane.Event) int64 {
	key, isIdentified := e.AnswerKey()
	isFurtherSkill := c.hasLast && key == c.last
	c.last = key
	c.hasLast = isIdentified
	if isFurtherSkill {
		return 0
	}
	return 1
}
