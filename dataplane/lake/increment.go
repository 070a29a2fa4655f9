package lake

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/support/intern"
)

// Layout has the facts of a whole dataset on which the file of each part depends.
type Layout struct {
	HasElapsed              bool // some event has a response time
	JoinsItems, JoinsSkills bool // see Events.JoinNumbers
}

// PartUpdate says how Events.UpdatePart treats the stored events.
type PartUpdate struct {
	Stored *Manifest
	// Revise returns the events of a student that remain. It may modify them, but not their student or time.
	Revise func(events []dataplane.Event) []dataplane.Event
	// Layout is nil if the layout is not known yet. The part then joins no names, and has response times if it had them before, or
	// if a new event has one.
	Layout *Layout
}

// UpdatedPart is the result of Events.UpdatePart.
type UpdatedPart struct {
	Part
	Layout   Layout // of the part's file
	Students int64
	Found    Found

	// These fields describe the stored events that have remained.
	Items, Skills []string // in order of first occurrence, and not joined
	HasElapsed    bool
}

// UpdatePart stores part k of the dataset that consists of a stored dataset and the events of e. With the dataset's layout, the file
// equals that of WriteDataset, if the stored events had been added first. UpdatePart reads only that part, and may be called
// concurrently.
func (e *Events) UpdatePart(ctx context.Context, b Blobs, k int, u PartUpdate) (p UpdatedPart, err error) {
	view := *e
	if u.Layout != nil {
		view.join = joinedColumns{items: u.Layout.JoinsItems, skills: u.Layout.JoinsSkills}
	}
	items, skills := view.names()
	w := &partUpdater{partWriter: newPartWriter(&view, items, skills), revise: u.Revise, stored: u.Stored.OpenPart(ctx, b, k)}
	defer w.stored.Close()
	w.lastSize = int(min(u.Stored.Part(k).Bytes, maxPrealloc))
	w.begin(&p.Found)
	if err := w.addStudents(k, u.Stored.Part(k).Events+e.CountByPart()[k]); err != nil {
		return p, err
	}

	p.Layout = Layout{HasElapsed: e.hasElapsed || w.stored.HasElapsed()}
	if u.Layout != nil {
		p.Layout = *u.Layout
	}
	p.Students = w.count
	p.Items = w.storedItems.numbers.All()
	p.Skills = w.storedSkills.numbers.All()
	p.HasElapsed = w.hasElapsed
	data, err := w.finish(&p.Part, p.Layout.HasElapsed)
	if data != nil {
		p.Hash, err = Write(ctx, b, data)
	}
	return p, err
}

// partUpdater merges the stored and the new events of a part, a student at a time.
type partUpdater struct {
	*partWriter
	stored *PartReader
	revise func([]dataplane.Event) []dataplane.Event
	next   []dataplane.Event // the stored events of the next student; nil after the last

	storedItems, storedSkills storedNames
	hasElapsed                bool
	count                     int64 // of the students
}

// storedNames numbers the items or the skills of the stored events.
type storedNames struct {
	numbers intern.Texts
	joined  []string // by number
}

// add returns a name as it is written, and a number that differs from those of the given number of new names.
func (n *storedNames) add(name string, joins bool, newNames int) (string, uint32) {
	number, isNew := n.numbers.Add(name)
	if isNew {
		n.joined = append(n.joined, joinedName(strings.Clone(name), joins))
	}
	return n.joined[number], number + uint32(newNames)
}

// addStudents writes part k, which has at most the given number of events.
func (w *partUpdater) addStudents(k int, events int64) error {
	w.next = w.stored.Next()
	if w.next != nil {
		w.file.reserve(events, &w.next[0])
	}
	err := w.eachStudent(k, func(student string, keys []eventKey) {
		for w.next != nil && w.next[0].Student < student {
			w.addStudent(w.next[0].Student, nil)
		}
		w.addStudent(student, keys)
	})
	for w.next != nil && err == nil {
		w.addStudent(w.next[0].Student, nil)
	}
	return cmp.Or(err, w.stored.Err())
}

// addStudent writes a student's stored events, if they come next, together with the new events that have the given keys.
func (w *partUpdater) addStudent(student string, keys []eventKey) {
	w.rows = w.rows[:0]
	if w.next != nil && w.next[0].Student == student {
		w.appendStored(w.revise(w.next))
		w.next = w.stored.Next()
	}
	stored := len(w.rows)
	w.appendRows(student, keys)
	if len(w.rows) == 0 {
		return
	}
	hasLateEvents := stored > 0 && len(keys) > 0 && keys[0].time < w.rows[stored-1].Time
	if hasLateEvents {
		slices.SortStableFunc(w.rows, func(a, b arrivedEvent) int { return cmp.Compare(a.Time, b.Time) })
	}
	sortEvents(w.rows, !w.events.UnorderedSubmissions)
	w.addSorted(w.rows)
	w.count++
}

// appendStored appends stored events to w.rows. They count as having arrived before all new events.
func (w *partUpdater) appendStored(events []dataplane.Event) {
	w.rows = resized(w.rows, len(events))
	join := w.events.join
	for k := range events {
		row := &w.rows[k]
		row.Event = events[k]
		row.file = 0
		row.arrival = k - len(events)
		row.Item, row.item = w.storedItems.add(row.Item, join.items, len(w.items))
		row.Skill, row.skill = w.storedSkills.add(row.Skill, join.skills, len(w.skills))
		w.hasElapsed = w.hasElapsed || row.Elapsed > 0
	}
}

// Update is a dataset whose parts Events.UpdatePart has stored.
type Update struct {
	Parts []UpdatedPart
	// Layout is the layout that the dataset must have. Items and Skills are its names, in order of first occurrence and not joined.
	Layout        Layout
	Items, Skills []string
}

// MergeUpdates merges the results of UpdatePart for all parts.
func (e *Events) MergeUpdates(parts []UpdatedPart) *Update {
	var items, skills intern.Texts
	hasElapsed := e.hasElapsed
	for _, p := range parts {
		numbersIn(&items, p.Items)
		numbersIn(&skills, p.Skills)
		hasElapsed = hasElapsed || p.HasElapsed
	}
	numbersIn(&items, e.items.All())
	numbersIn(&skills, e.skills.All())
	u := &Update{Parts: parts, Items: items.All(), Skills: skills.All()}
	u.Layout = Layout{HasElapsed: hasElapsed, JoinsItems: joinChanges(u.Items), JoinsSkills: joinChanges(u.Skills)}
	return u
}

// Found returns the counts of all parts.
func (u *Update) Found() (found Found) {
	for _, p := range u.Parts {
		found.add(p.Found)
	}
	return found
}

// Manifest returns the manifest of the parts as they are, which must all have the given layout.
func (u *Update) Manifest(layout Layout, mask string, groups []string) *Manifest {
	m := &Manifest{Mask: mask, Groups: groups}
	for _, p := range u.Parts {
		m.Parts = append(m.Parts, p.Part)
		m.Students += p.Students
	}
	for _, skill := range u.Skills {
		m.Skills = append(m.Skills, joinedName(skill, layout.JoinsSkills))
	}
	return m
}

// CountByPart returns the number of events in each part.
func (e *Events) CountByPart() []int64 {
	counts := make([]int64, dataplane.Parts)
	for _, place := range e.places {
		counts[place.bucket/partBuckets] += int64(place.events)
	}
	return counts
}
