package extract

import (
	"context"
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// maxMergedRows is the number of contradicting rows up to which an upload only gets a warning.
const maxMergedRows = 20

// mergedUpload describes the records of an uploaded file, after rows with the same student, item and time were merged.
type mergedUpload struct {
	read        *table.Reader
	found       lake.Found
	students    studentSource
	isValidated bool // the job has the gate validate.duplicates
}

// refuseMergedTries returns an error if many rows with different outcomes count as one answer, although their times are too coarse
// to show that. Tries and corrections then look alike, so the job file must say which they are.
func (p plausibility) refuseMergedTries(ctx context.Context, u mergedUpload) error {
	c := p.s.Columns
	rows := u.found.Corrected + u.found.Contradicting
	if !p.isStrict || c.ID != "" || c.Updated != "" || p.s.Layout == jobfile.Sequences || rows <= maxMergedRows {
		return nil
	}
	var n recordCounts
	if err := u.students(ctx, n.addStudent); err != nil {
		return fmt.Errorf("compare times: %w", err)
	}
	if 2*n.precise > n.events {
		return nil
	}
	if p.constantTime != "" {
		return &dataplane.InputError{File: p.s.File, Text: p.constantTime}
	}
	id, updated := keysForMergedRows(c.Time, u.read.HasSeveralFiles())
	text := fmt.Sprintf("%d rows have the same student, item and time as a row with another outcome, and the times are too coarse "+
		"to tell a second try from a correction. ", rows)
	if shared := p.warnOfQuestionNumbers(u.read.Findings()); shared != "" {
		text += shared + ". "
	}
	text += fmt.Sprintf(`If the rows are tries, map the column of their IDs, or set "data.columns.id: %s"; if an answer has a row for each `+
		`skill, replace $row with a column that counts the tries. If they are corrections, set "data.columns.updated: %s"`, id, updated)
	if u.isValidated {
		text += fmt.Sprintf(` and "validate.duplicates: %g"`, n.sufficientDuplicates())
	}
	if u.found.Contradicting > u.found.Corrected {
		text += ". If question numbers restart in each set, " + p.adviseSet()
	}
	return &dataplane.InputError{File: p.s.File, Text: text}
}

// keysForMergedRows returns the values of data.columns.id and data.columns.updated that keep every try, or the last correction.
// Row numbers start again in each file, so alone they would repeat IDs, and rank a later file's correction lower.
func keysForMergedRows(timeColumn string, hasSeveralFiles bool) (id, updated string) {
	if timeColumn == schema.ColumnRow {
		return schema.ColumnFile + schema.JoinOperator + schema.ColumnRow, schema.ColumnRow
	}
	var ids, dates []string
	for _, alternative := range schema.Alternatives(timeColumn) {
		date, _, _ := strings.Cut(alternative, schema.JoinOperator)
		dates = append(dates, date)
		ids = append(ids, alternative+schema.JoinOperator+schema.ColumnRow)
	}
	updated = schema.ColumnRow
	if hasSeveralFiles {
		updated = strings.Join(dates, schema.OrOperator) // equal values leave the decision to the last row
	}
	return strings.Join(ids, schema.OrOperator), updated
}

// recordCounts counts events, those whose time is a date with nonzero seconds, and those that repeat a record.
type recordCounts struct {
	events, precise, repeated int64

	seen map[lake.Record]bool // of the current student
}

func (n *recordCounts) addStudent(events []dataplane.Event) error {
	n.seen = dataplane.Emptied(n.seen)
	for k := range events {
		e := &events[k]
		n.events++
		// A spreadsheet's dates are fractions of a day, which miss the full minute by a fraction of a second.
		if value.IsPlausibleDate(e.Time) && time.UnixMicro(e.Time).Round(time.Second).Unix()%60 != 0 {
			n.precise++
		}
		if r, ok := lake.RecordOf(e); ok {
			if n.seen[r] {
				n.repeated++
			}
			n.seen[r] = true
		}
	}
	return nil
}

// sufficientDuplicates returns the next multiple of 0.05 above the fraction of repeated records.
func (n *recordCounts) sufficientDuplicates() float64 {
	const steps = 20
	return float64(steps*n.repeated/n.events+1) / steps
}
