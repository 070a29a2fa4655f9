package lake

import (
	"slices"

	"cohort/dataplane"
)

// eventColumns says which optional columns a Parquet file of a dataset has. The column elapsed
// exists if any event of the dataset has a response time; the others exist if any event of the part has
// a value for them.
type eventColumns struct{ elapsed, order, rank, together, groups, options, firstTry, updated, state, file bool }

// eventColumnsOf returns the optional columns for whose names has returns true.
func eventColumnsOf(has func(name string) bool) eventColumns {
	return eventColumns{
		has("elapsed"), has("order"), has("rank"), has("together"), has("groups"), has("options"), has("first_try"),
		has("updated"), has("state"), has("file"),
	}
}

// numbers returns the names of the optional integer columns, in file order.
func (c eventColumns) numbers() (names []string) {
	for _, f := range []struct {
		name string
		is   bool
	}{
		{"elapsed", c.elapsed},
		{"order", c.order},
		{"rank", c.rank},
		{"options", c.options},
		{"first_try", c.firstTry},
		{"updated", c.updated},
		{"state", c.state},
		{"file", c.file},
	} {
		if f.is {
			names = append(names, f.name)
		}
	}
	return names
}

// columns returns all columns of a file: the required columns, followed by the optional columns in c.
func (c eventColumns) columns() []TableColumn {
	all := []TableColumn{
		{"student", dataplane.KindText},
		{"time", dataplane.KindInt},
		{"id", dataplane.KindText},
		{"item", dataplane.KindText},
		{"skill", dataplane.KindText},
		{"correct", kindBool},
	}
	for _, name := range c.numbers() {
		all = append(all, TableColumn{name, dataplane.KindInt})
	}
	if c.together {
		all = append(all, TableColumn{"together", dataplane.KindText})
	}
	if c.groups {
		all = append(all, TableColumn{"groups", dataplane.KindText})
	}
	return all
}

// eventBatch is consecutive rows of an event file. They are still indices into the columns' dictionaries or pages.
type eventBatch struct {
	rows int

	student, time, id, item, skill, correct                                         *columnReader
	elapsed, order, rank, together, groups, options, firstTry, updated, state, file *columnReader // nil if the file lacks the column
}

func newEventBatch(readers []columnReader) *eventBatch {
	c := map[string]*columnReader{}
	for k := range readers {
		c[readers[k].name] = &readers[k]
	}
	return &eventBatch{
		student: c["student"], time: c["time"], id: c["id"], item: c["item"], skill: c["skill"], correct: c["correct"],
		elapsed: c["elapsed"], order: c["order"], rank: c["rank"], together: c["together"], groups: c["groups"],
		options: c["options"], firstTry: c["first_try"], updated: c["updated"], state: c["state"], file: c["file"],
	}
}

// eachBatch calls visit with consecutive batches of a file's events. rows is the number of events that the manifest
// lists, and the file must match it. A batch is valid until visit returns.
func eachBatch(data []byte, rows int64, visit func(*eventBatch) error) error {
	const batchRows = 8 << 10 // small enough for the CPU cache, and much larger than most histories
	columns := func(has func(string) bool) []TableColumn {
		return eventColumnsOf(has).columns()
	}
	return eachRowGroup(data, rows, columns, func(readers []columnReader, left int64) (err error) {
		for b := newEventBatch(readers); left > 0 && err == nil; left -= int64(b.rows) {
			if b.rows, err = decodeRows(readers, int(min(left, batchRows))); err == nil {
				err = visit(b)
			}
		}
		return err
	})
}

// decodeRows decodes up to n rows of each column, and returns their number. It stops at the first end of a page.
func decodeRows(readers []columnReader, n int) (int, error) {
	for c := range readers {
		available, err := readers[c].available()
		if err != nil {
			return 0, err
		}
		n = min(n, available)
	}
	for c := range readers {
		if err := readers[c].decode(n); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// eachEvent adapts a per-event visitor to a batch visitor. An event is valid until visit returns.
func eachEvent(visit func(*dataplane.Event) error) func(*eventBatch) error {
	var e dataplane.Event
	return func(b *eventBatch) error {
		for row := range b.rows {
			b.read(row, &e)
			if err := visit(&e); err != nil {
				return err
			}
		}
		return nil
	}
}

// appendEvents appends the events in the rows [from, to).
func (b *eventBatch) appendEvents(events []dataplane.Event, from, to int) []dataplane.Event {
	first := len(events)
	events = slices.Grow(events, to-from)[:first+to-from]
	for row := from; row < to; row++ {
		b.read(row, &events[first+row-from])
	}
	return events
}

// read sets e to the event in a row.
func (b *eventBatch) read(row int, e *dataplane.Event) {
	*e = dataplane.Event{}
	e.Student = b.student.text(row)
	e.Time = b.time.int(row)
	e.ID = b.id.text(row)
	e.Item = b.item.text(row)
	e.Skill = b.skill.text(row)
	e.Correct = b.correct.bit(row) != 0
	if b.elapsed != nil {
		e.Elapsed = b.elapsed.int(row)
	}
	if b.order != nil {
		e.Order = b.order.int(row)
	}
	if b.rank != nil {
		e.Rank = b.rank.int(row)
	}
	if b.together != nil {
		e.Together = b.together.text(row)
	}
	if b.groups != nil {
		e.Groups = b.groups.text(row)
	}
	if b.options != nil {
		e.Options = uint8(b.options.int(row))
	}
	if b.firstTry != nil {
		e.FirstTry = b.firstTry.int(row) != 0
	}
	if b.updated != nil {
		e.Updated = b.updated.int(row)
	}
	if b.state != nil {
		e.State = dataplane.RecordState(b.state.int(row))
	}
	if b.file != nil {
		e.File = dataplane.FileStamp(b.file.int(row))
	}
}

// studentEnd returns the row after the last row of the student in the given row.
func (b *eventBatch) studentEnd(row int) int {
	indices := b.student.indices
	end := row + 1
	for end < len(indices) && (indices[end] == indices[row] || b.student.text(end) == b.student.text(row)) {
		end++
	}
	return end
}

// areSeparate reports whether the rows [from, to) of one student are certain to be different answers, and have no
// submissions and no FirstTry. That is so if they have different IDs, or if they have different times and no IDs. A dictionary lists
// distinct values in order of first occurrence, so new IDs have ascending indices.
func (b *eventBatch) areSeparate(from, to int) bool {
	if b.together != nil || b.firstTry != nil || b.id.runs == nil || b.item.runs == nil || b.skill.runs == nil {
		return false
	}
	ids := b.id.indices
	hasIDs := b.id.text(from) != ""
	for row := from + 1; row < to; row++ {
		if (hasIDs && ids[row] <= ids[row-1]) || (!hasIDs && (ids[row] != ids[from] || b.time.int(row) <= b.time.int(row-1))) {
			return false
		}
	}
	return true
}
