package stage

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/value"
)

// joinedReason is the reason given for dropping an answer of the history file.
const joinedReason = "the attempt log has this answer"

// hasHistory reports whether the job combines the attempt log with a history file.
func (x *extractor) hasHistory() bool { return x.source.Kind == settings.Attempts && !x.fixedColumns }

// separateHistory sets up two readers for a job that combines the attempt log with a history file of older answers.
// x.history reads the file, with the job's column mapping. x.read is replaced by a new reader for the attempt log.
func (x *extractor) separateHistory(bounds table.Bounds) {
	columns := settings.AttemptColumns().WithConstantsOf(x.s.Columns)
	columns.MergeSpellings = x.s.Columns.MergeSpellings
	x.history = x.read
	x.read = &table.Reader{Mapper: table.NewMapper(columns, x.mask, bounds), Emit: x.events.Add, Reject: x.history.Reject, Rows: x.history.Rows}
	x.read.Rules = x.rules
	x.read.SetFilters(settings.AttemptFilters(x.s.Filter, x.s.Columns))
}

// readAndJoin reads the history file and the attempt log into temporary collections, and adds each student's joined
// history to x.events.
func (x *extractor) readAndJoin(ctx context.Context, readLog func(*table.Reader) error) error {
	zone, err := time.LoadLocation(x.s.Columns.TimeZone)
	if err != nil {
		return inputf("data.columns.time_zone: %v", err)
	}
	j := &x.joiner
	*j = historyJoiner{zone: zone, course: x.course.Course, add: x.events.Add}

	exported := lake.NewEvents()
	exported.SpillTo(x.env.TempDir)
	defer exported.Close()
	exported.Uncorrected = x.events.Uncorrected
	exported.UnorderedSubmissions = x.events.UnorderedSubmissions
	x.history.BeginFile = exported.BeginFile
	x.history.Emit = func(e dataplane.Event) error {
		j.noteExported(&e)
		return exported.Add(e)
	}
	if err := x.readExport(ctx); err != nil {
		return err
	}
	if x.made.RevisedBy != "" {
		if exported, err = x.applyRevisions(ctx, exported); err != nil {
			return err
		}
		defer exported.Close()
	}
	if j.isNumbered {
		x.made.LastNumber = new(j.lastTime)
	}

	logged := lake.NewEvents()
	logged.SpillTo(x.env.TempDir)
	defer logged.Close()
	logged.Uncorrected = true
	x.read.Emit = func(e dataplane.Event) error {
		e.Updated = int64(j.marks)
		return logged.Add(e)
	}
	if err := readLog(x.read); err != nil {
		return err
	}
	j.logged = int64(logged.Len())
	return lake.EachStudentOf(ctx, exported, logged, j.joinStudent)
}

// readExport passes the exported answers to x.history.Emit, and notes whether they have dates.
func (x *extractor) readExport(ctx context.Context) error {
	if readsCleaned(x.a) {
		return x.readCleanedExport(ctx)
	}
	err := x.readEventsFile(ctx, x.history)
	x.joiner.isNumbered = x.history.Stats.Rows > 0 && !value.IsPlausibleDate(x.joiner.lastTime)
	return err
}

// warnOfOverlap returns a warning if the history file has answers that may also be attempts.
func (x *extractor) warnOfOverlap() []string {
	j := &x.joiner
	if j.undecided == 0 {
		return nil
	}
	cause := "overlap the attempt log in time, but match no attempt"
	if j.isNumbered {
		cause = "have no date and no ID, so their overlap with the attempt log is unknown"
	}
	advice := "Set data.columns.id to the column that has the IDs of the attempts"
	if x.s.Columns.ID != "" {
		advice = "Check that data.columns.id names the column that has the IDs of the attempts"
	}
	return []string{fmt.Sprintf("some answers in %s %s (answers: %d, students: %d). They are kept, and count twice if they were also sent as attempts. %s",
		cmp.Or(x.s.File, "data.events"), cause, j.undecided, j.undecidedStudents, advice)}
}

// countHistory starts the extraction's row counts with the counts of the history file.
func (x *extractor) countHistory() {
	if x.history == nil {
		return
	}
	if readsCleaned(x.a) { // the cleaned dataset has copies of earlier attempts, which are not rows of the export
		x.made.Rows = max(int64(x.events.Len())-x.joiner.logged, 0)
		x.made.Kept = x.made.Rows
		return
	}
	s := x.history.Stats
	x.made.Rows = s.Rows
	x.made.Kept = s.Kept
	x.made.Rejected = s.Rejected
	x.made.Dropped = addCounts(nil, s.Dropped)
	if joined := x.joiner.dropped; joined > 0 {
		x.made.Kept -= joined
		x.made.Dropped = addCounts(x.made.Dropped, []table.Drop{{Reason: joinedReason, Rows: joined}})
	}
}
