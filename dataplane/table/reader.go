package table

import (
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/schema"
)

// A Reader receives the rows of a source, converts them to events, counts them and emits the events. It is not safe for
// concurrent use.
type Reader struct {
	*Mapper
	// FixedColumns is true if the columns do not describe an answer, so a source must not override them, as Kafka can per topic.
	FixedColumns bool
	Stats        Stats
	Emit         func(dataplane.Event) error // called with each event, unless Placed is set
	Reject       func(lake.Reject) error     // called with each invalid row; if nil, an invalid row causes an *InputError
	Rows         func(rows int64)            // called every reportRows rows to report progress; may be nil
	// BeginFile, if set, is called before the rows of each file that keeps its rows in the order in which they were
	// written. It is not called for sources whose rows have no known order.
	BeginFile func()
	// Files, if set, is told about each file instead of BeginFile.
	Files FileStamper
	// Placed, if set, is called instead of Emit with each event and its location in the source. It must not modify or
	// retain the event.
	Placed func(e *dataplane.Event, at func() string) error
	// EmitColumns, if set, may be called instead of Emit or Placed with consecutive events of a file. It must not modify or
	// retain the events.
	EmitColumns func(*lake.EventColumns) error
	// Mark, if set, is called with a marker for each row that a filter or its grade excludes. It needs Mapper.KeepsRecords.
	Mark func(marker dataplane.Event) error
	// Answer, if set, is called once for each row that is kept, before the row's events are emitted. v holds the row's
	// unmasked values.
	Answer func(v *schema.Values, e dataplane.Event)
	// Again is true if a source is being read a second time, to find out what has changed. Files that have changed are
	// then read in their current state instead of causing an error.
	Again bool
	// DatesUnusable reads the times of invalid rows and of rows without a skill. Such a row is then dropped if it is out of bounds, and
	// otherwise counted in Stats.UnusableByDay.
	DatesUnusable bool

	visit       func(*schema.Values) error // if set, receives each row, which is then not converted to events; see earlyReader
	survey      survey
	plain       plainBatch
	tableFormat string // the table format that the input seems to come from; see TableWarning
	firstReject *dataplane.InputError
}

// reportRows is the number of rows between progress reports.
const reportRows = 20_000

// Row processes one row. at returns the row's location for messages ("log.csv, row 17", "user.attempts/3, offset 991"),
// and is called only if the location is needed.
func (r *Reader) Row(at func() string, v *schema.Values) error {
	r.countRow()
	if r.visit != nil {
		return r.visit(v)
	}
	e, dropReason, fault := r.Event(v)
	if r.Files != nil {
		r.noteRow(v, dropReason == "" && fault == nil)
	}
	var day int64
	if r.DatesUnusable && (r.isUnskilled || (fault != nil && !fault.Stops)) {
		var isOutside bool
		day, isOutside = r.dateUnusable(v)
		if isOutside {
			dropReason = r.outsideReason()
			fault = nil
		}
	}
	switch {
	case r.scanErr != nil:
		return r.scanErr
	case fault != nil && fault.IsPlaceholder && r.Reject == nil:
		r.Stats.countDropped(fault.Column+" is a placeholder for an unknown date", at)
		return nil
	case fault != nil && r.Tolerate != nil && (v[schema.FieldStudent] == "" || v[schema.FieldCorrect] == ""):
		r.Stats.countDropped("the student or the answer is empty", at)
		return nil
	case fault != nil:
		return r.reject(lake.Reject{At: at(), Day: day}, fault, v)
	case dropReason != "":
		r.Stats.countDropped(dropReason, at)
		return r.markExcluded(v)
	}
	r.Stats.Kept++
	r.surveyRow(v)
	if r.Answer != nil {
		r.Answer(v, *e)
	}
	for _, skill := range r.Skills() {
		e.Skill = skill
		if err := r.emit(e, at); err != nil {
			return err
		}
	}
	return nil
}

// emit passes an event to r.Placed if it is set, and otherwise to r.Emit.
func (r *Reader) emit(e *dataplane.Event, at func() string) error {
	if r.Placed != nil {
		return r.Placed(e, at)
	}
	return r.Emit(*e)
}

// RejectMalformed rejects a row that could not be split into values.
func (r *Reader) RejectMalformed(at string, fault *schema.Fault) error {
	r.countRow()
	return r.reject(lake.Reject{At: at}, fault, nil)
}

// Tombstone is the reason reported for skipping a Kafka record without a value.
const Tombstone = "tombstone"

// DeleteEvent is the reason reported for skipping a change topic's record of a deleted row or a truncated table.
const DeleteEvent = "delete event"

// SkipRow counts a row that is left out without looking at its values, such as a Kafka tombstone.
func (r *Reader) SkipRow(reason string, at func() string) {
	r.countRow()
	r.Stats.countDropped(reason, at)
}

func (r *Reader) beginFile(name string) {
	r.surveyFile()
	r.survey.files++
	if r.Files != nil {
		r.Files.BeginStampedFile(name)
	} else if r.BeginFile != nil {
		r.BeginFile()
	}
}

func (r *Reader) countRow() { r.countRows(1) }

// countRows counts n rows, and reports progress if their total reaches another multiple of reportRows.
func (r *Reader) countRows(n int64) {
	r.Stats.Rows += n
	if r.Rows != nil && r.Stats.Rows%reportRows < n {
		r.Rows(r.Stats.Rows - r.Stats.Rows%reportRows)
	}
}

// reject handles a row that is not a valid event. It passes the row to r.Reject, or returns an *InputError if r.Reject
// is nil or fault.Stops is set. row has the location and the day. v is nil if the row could not be split into values.
func (r *Reader) reject(row lake.Reject, fault *schema.Fault, v *schema.Values) error {
	stops := r.Reject == nil || fault.Stops
	if stops || r.firstReject == nil {
		err := &dataplane.InputError{File: row.At, Column: fault.Column, Text: r.explain(fault, v)}
		if stops {
			return err
		}
		r.firstReject = err
	}
	r.Stats.Rejected++
	row.Column = fault.Column
	row.Reason = fault.Text
	return r.Reject(row)
}

// FirstReject returns the error for the first row that was passed to Reject, or nil. The error may show the value of a
// cell, so it must be used only as the error that ends a task.
func (r *Reader) FirstReject() *dataplane.InputError { return r.firstReject }
