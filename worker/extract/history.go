package extract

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
	"cohort/worker/task"
)

// joinedReason is the reason given for dropping an answer of the history file.
const joinedReason = "the attempt log has this answer"

// historyReading reads the history file, which holds the answers from before the attempt log.
type historyReading struct {
	file     *table.Reader // has the job's column mapping
	joiner   historyJoiner
	findings revisionFindings
}

// newAttemptReader returns a reader for the attempt log that follows a history file.
func newAttemptReader(c *config, file *table.Reader) *table.Reader {
	columns := settings.AttemptColumns().WithConstantsOf(c.s.Columns)
	columns.MergeSpellings = c.s.Columns.MergeSpellings
	r := &table.Reader{Mapper: table.NewMapper(columns, c.mask, c.bounds), Emit: file.Emit, Reject: file.Reject, Rows: file.Rows}
	r.Rules = c.parsing
	r.SetFilters(settings.AttemptFilters(c.s.Filter, c.s.Columns))
	return r
}

// readAndJoin reads the history file and the attempt log into temporary collections, and adds each student's joined
// history to r.records.
func (r *reading) readAndJoin(ctx context.Context, readLog func(*table.Reader) error) error {
	c := r.c
	zone, err := time.LoadLocation(c.s.Columns.TimeZone)
	if err != nil {
		return task.Inputf("data.columns.time_zone: %v", err)
	}
	j := &r.history.joiner
	*j = historyJoiner{zone: zone, course: c.course.Course, matchesRegrades: c.format.MatchesRegrades, add: r.records.Add}

	exported := c.newScratchEvents()
	defer exported.Close()
	exported.Uncorrected = c.isUncorrected()
	exported.Revises = c.format.RevisedBy != ""
	if err := r.readExport(ctx, exported); err != nil {
		return err
	}
	if exported.Revises {
		if exported, r.history.findings, err = c.decide(ctx, exported, c.policy()); err != nil {
			return err
		}
		defer exported.Close()
	}

	logged := lake.NewEvents()
	logged.SpillTo(c.env.TempDir)
	defer logged.Close()
	logged.Uncorrected = true
	r.reader.Emit = func(e dataplane.Event) error {
		e.Updated = int64(j.marks)
		return logged.Add(e)
	}
	if err := readLog(r.reader); err != nil {
		return err
	}
	j.logged = int64(logged.Len())
	if err := lake.EachStudentOf(ctx, exported, logged, j.joinStudent); err != nil {
		return err
	}
	found := lake.Found{Corrected: exported.Corrected()}
	upload := mergedUpload{read: r.history.file, found: found, students: studentsOf(exported), isValidated: true}
	return newPlausibility(c.input).refuseMergedTries(ctx, upload)
}

// readExport reads the records of the history file, and notes whether they have dates.
func (r *reading) readExport(ctx context.Context, to *lake.Events) error {
	file := r.history.file
	j := &r.history.joiner
	file.BeginFile = to.BeginFile
	file.Emit = func(e dataplane.Event) error {
		j.noteExported(&e)
		return to.Add(e)
	}
	if to.Revises {
		file.Mark = table.MarkIdentified(to.Add)
	}
	if readsCleaned(r.c.a) {
		return r.readCleanedExport(ctx)
	}
	err := r.c.readUpload(ctx, file)
	j.isNumbered = file.Stats.Rows > 0 && !value.IsPlausibleDate(j.lastTime)
	return err
}

// warnOfOverlap returns a warning if the history file has answers that may also be attempts.
func warnOfOverlap(c *config, history *historyReading) []string {
	if history == nil || history.joiner.undecided == 0 {
		return nil
	}
	j := &history.joiner
	cause := "overlap the attempt log in time, but match no attempt"
	if j.isNumbered {
		cause = "have no date and no ID, so their overlap with the attempt log is unknown"
	}
	advice := "Set data.columns.id to the column that has the IDs of the attempts"
	if c.s.Columns.ID != "" {
		advice = "Check that data.columns.id names the column that has the IDs of the attempts"
	}
	return []string{fmt.Sprintf("some answers in %s %s (answers: %d, students: %d). "+
		"They are kept, and count twice if they were also sent as attempts. %s",
		cmp.Or(c.s.File, "data.events"), cause, j.undecided, j.undecidedStudents, advice)}
}

// countHistoryRows starts the row counts of a new manifest with the counts of the history file.
func countHistoryRows(e *lake.Extraction, rows *reading) {
	j := &rows.history.joiner
	if readsCleaned(rows.c.a) { // the cleaned dataset has copies of earlier attempts, which are not rows of the export
		e.Rows = max(int64(rows.records.Len())-j.logged, 0)
		e.Kept = e.Rows
		return
	}
	s := rows.history.file.Stats
	e.Rows = s.Rows
	e.Kept = s.Kept - j.dropped
	e.Rejected = s.Rejected
	e.Dropped = addCounts(nil, s.Dropped)
	if j.dropped > 0 {
		e.Dropped = addCounts(e.Dropped, []table.Drop{{Reason: joinedReason, Rows: j.dropped}})
	}
}
