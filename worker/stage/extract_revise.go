package stage

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// storedRules says how an extraction revises the events of an earlier extraction.
type storedRules struct {
	Missing []string // see settings.Columns
	// FirstTry and Options replace the events' values, if the job has since added, changed or removed that constant.
	FirstTry *bool
	Options  *uint8
	// NotesSkills is true if skills have display names, so that storedNotes.Newest is needed.
	NotesSkills bool
	SkillColumn string
	// AsOldest is true if the events' revisions are unknown, or come from another column.
	AsOldest bool
	Moves    lake.Moves
}

// storedNotes is what a storedReviser has found.
type storedNotes struct {
	Unskilled int64                     // events that were dropped, because their skill now counts as missing
	Newest    map[string]table.Position // of each skill's newest answer
}

func (x *extractor) rulesForStored(from *lake.Extraction) storedRules {
	rules := storedRules{
		Missing: x.s.Columns.Missing, NotesSkills: len(x.made.SkillNames) > 0,
		SkillColumn: cmp.Or(x.history, x.read).Columns()[schema.FieldSkill],
		AsOldest:    from.RevisedBy != x.made.RevisedBy,
	}
	if from.FirstTry != x.made.FirstTry {
		rules.FirstTry = new(x.made.FirstTry)
	}
	if from.Options != x.made.Options {
		rules.Options = new(x.made.Options)
	}
	return rules
}

// storedReviser revises stored events. It is not safe for concurrent use.
type storedReviser struct {
	rules  storedRules
	mask   string              // the fingerprint of the mask key
	erased dataplane.Forgotten // may be nil
	notes  storedNotes
}

// revise returns a student's events, in place, unless the student is erased. It normalizes their names with the current rules, and
// drops an event if its skill now counts as missing.
func (r *storedReviser) revise(events []dataplane.Event) []dataplane.Event {
	if r.erased != nil && r.erased.FindMasked(r.mask, events[0].Student) != "" {
		return nil
	}
	events = r.rules.Moves.Remove(events)
	kept := 0
	for k := range events {
		if table.IsMissing(r.rules.Missing, events[k].Skill) {
			r.notes.Unskilled++
			continue
		}
		r.reviseEvent(&events[k])
		if kept != k {
			events[kept] = events[k]
		}
		kept++
	}
	return events[:kept]
}

func (r *storedReviser) reviseEvent(e *dataplane.Event) {
	e.Skill = value.Name(e.Skill)
	if table.IsMissing(r.rules.Missing, e.Item) {
		e.Item = ""
	}
	e.Item = value.Name(e.Item)
	if r.rules.FirstTry != nil {
		e.FirstTry = *r.rules.FirstTry
	}
	if r.rules.Options != nil {
		e.Options = *r.rules.Options
	}
	if r.rules.AsOldest {
		e.Updated = lake.OldestRevision
	}
	if r.rules.NotesSkills {
		r.notes.noteAnswer(e)
	}
}

func (n *storedNotes) noteAnswer(e *dataplane.Event) {
	at := table.PositionOf(e)
	if newest, ok := n.Newest[e.Skill]; ok && !newest.Before(at) {
		return
	}
	if n.Newest == nil {
		n.Newest = map[string]table.Position{}
	}
	n.Newest[strings.Clone(e.Skill)] = at
}

// applyNotes adds the findings about some stored events to the extraction.
func (x *extractor) applyNotes(rules storedRules, notes storedNotes) {
	if notes.Unskilled > 0 {
		x.made.Kept -= notes.Unskilled
		x.made.Dropped = addCounts(x.made.Dropped, []table.Drop{{Reason: rules.SkillColumn + " is empty", Rows: notes.Unskilled}})
	}
	for skill, at := range notes.Newest { // in any order, because only the newest answer of a skill counts
		if x.made.SkillNames[value.ID(skill)] != "" {
			cmp.Or(x.history, x.read).NoteEarlierAnswer(skill, at)
		}
	}
}

// readStored passes the revised events of an earlier extraction to add.
func (x *extractor) readStored(ctx context.Context, from *lake.Extraction, add func(dataplane.Event) error) error {
	x.env.Progress(wire.Progress{Message: "reusing previously extracted events"})
	m, err := lake.ReadManifest(ctx, x.env.Blobs, cmp.Or(from.Written, from.Dataset))
	if err != nil {
		return err
	}
	r := &storedReviser{rules: x.rulesForStored(from), mask: m.Mask, erased: x.mask.Forgotten}
	if r.rules.AsOldest && from.Moved > 0 { // without their revisions, both students would keep these answers
		if r.rules.Moves, err = findMoves(ctx, x.env, m); err != nil {
			return err
		}
	}
	err = storedStudents(x.env.Blobs, m)(ctx, func(events []dataplane.Event) error {
		for _, e := range r.revise(events) {
			if err := add(e); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("dataset %s, %w", cmp.Or(from.Written, from.Dataset), err)
	}
	x.applyNotes(r.rules, r.notes)
	return nil
}
