package frame

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cohort/coordinator/serving/scoring"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
)

// reading is one pass over a table. Unlike an import, it tolerates the invalid values that /invocations tolerates.
type reading struct {
	reader     *table.Reader
	columns    settings.Columns
	records    *lake.Events
	students   []student       // in order of first appearance
	isListed   map[string]bool // by masked ID
	warnings   []string
	ranks      map[answer]int64 // the first row of each answer that has an ID or an order
	recordRows map[record]int64 // the first row of each record, with "updated: $first"
	text       int              // bytes of the names in records

	untimed    map[string]bool  // masked students with an invalid time, whose answers stay in the order of the rows
	firstRows  map[moment]int64 // the first row of each moment of those students
	badTimeRow int64            // the last row with an invalid time
	timeText   string           // of the current row
}

type student struct{ id, masked string }

type answer struct {
	student string
	key     dataplane.AnswerKey
}

type record struct {
	answer
	skill string
}

// moment is the time and the order of a student's rows, as the table has them.
type moment struct {
	student, time string
	order         int64
}

// readTable returns the records of a table. An invalid time affects the student's earlier rows too, so the table is then read twice.
func readTable(ctx context.Context, text string, columns settings.Columns) (*reading, error) {
	untimed := map[string]bool{}
	r, err := readOnce(ctx, text, columns, untimed)
	if err == nil && len(untimed) > 0 {
		r, err = readOnce(ctx, text, columns, untimed)
	}
	if fault, ok := errors.AsType[*dataplane.InputError](err); ok {
		fault.Text = reword.Stored(fault.Text)
	}
	return r, err
}

// readOnce reads a table, and adds the students with an invalid time to untimed.
func readOnce(ctx context.Context, text string, columns settings.Columns, untimed map[string]bool) (*reading, error) {
	r := &reading{
		columns: columns, records: lake.NewEvents(), isListed: map[string]bool{}, ranks: map[answer]int64{},
		recordRows: map[record]int64{}, untimed: untimed, firstRows: map[moment]int64{},
	}
	r.records.Once = true
	r.records.Revises = columns.HasRevisions()
	r.records.Uncorrected = columns.Updated == settings.FirstRecord

	mapper := table.NewMapper(columns, mask.New(nil), table.Bounds{})
	mapper.KeepsRecords = true
	mapper.Tolerate = r.tolerate
	r.reader = &table.Reader{Mapper: mapper, BeginFile: r.records.BeginFile, Answer: r.beginAnswer, Emit: r.add}
	if r.records.Revises {
		r.reader.Mark = table.MarkIdentified(r.store)
	}
	// The byte order mark keeps the decoder from taking the text for an archive, whose size has no limit.
	const byteOrderMark = "\uFEFF"
	text = byteOrderMark + strings.TrimPrefix(text, byteOrderMark)
	file := decode.File{Name: "csv", Open: func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(text)), nil
	}}
	return r, r.reader.Resolve(func(to *table.Reader) error { return table.ScanFile(ctx, file, to) })
}

// tolerate notes an invalid value of the current row. Its warning never quotes the value, which may be a student's ID.
func (r *reading) tolerate(f schema.Field, fault *schema.Fault) {
	if f == schema.FieldTime && r.columns.Time == schema.ColumnRow {
		return
	}
	effect := "a value in the column %s is ignored (%s)"
	if f == schema.FieldTime {
		r.badTimeRow = r.reader.Stats.Rows
		effect = "the column time is ignored for some students, and their rows are read in the given order (%s: %s)"
	}
	warning := fmt.Sprintf(effect, r.reader.Columns()[f], reword.Stored(fault.Text))
	if !slices.Contains(r.warnings, warning) {
		r.warnings = append(r.warnings, warning)
	}
}

// beginAnswer notes the student and the time of a row that is kept.
func (r *reading) beginAnswer(v *schema.Values, e dataplane.Event) {
	if !r.isListed[e.Student] {
		r.students = append(r.students, student{id: strings.Clone(v[schema.FieldStudent]), masked: e.Student})
		r.isListed[e.Student] = true
	}
	if r.badTimeRow == r.reader.Stats.Rows {
		r.untimed[e.Student] = true
	}
	r.timeText = v[schema.FieldTime]
}

func (r *reading) isTimed(masked string) bool {
	return r.columns.Time != schema.ColumnRow && !r.untimed[masked]
}

// add stores an event of the current row.
func (r *reading) add(e dataplane.Event) error {
	row := r.reader.Stats.Rows
	e.ID = strings.Clone(e.ID) // the maps keep these names, which share the reader's buffer
	e.Item = strings.Clone(e.Item)
	// As a time, the first row of a moment keeps the order of the rows, and still merges the rows of one answer.
	if !r.isTimed(e.Student) {
		e.Time = row
		namesMoment := strings.ContainsFunc(r.timeText, unicode.IsDigit) // unlike an empty cell, or a word such as "unknown"
		if namesMoment && r.columns.Time != schema.ColumnRow {
			e.Time = firstRow(r.firstRows, moment{e.Student, strings.Clone(r.timeText), e.Order}, row)
		}
		e.Order = 0
	}
	// The skills of a row remain one answer if the table lacks the columns that identified the answers in training.
	if e.ID == "" && e.Item == "" && (r.columns.Item == "" || len(r.reader.Skills()) > 1) {
		e.ID = "row " + strconv.FormatInt(row, 10)
	}
	if r.records.Uncorrected && r.repeatsEarlierRow(&e, row) {
		return nil
	}
	// A dataset would shuffle answers that also tie in their ID or order. Predictions read them in the order of the rows.
	if e.ID != "" || e.Order != 0 {
		e.Rank = row
		if key, ok := e.AnswerKey(); ok {
			e.Rank = firstRow(r.ranks, answer{e.Student, key}, row)
		}
	}
	return r.store(e)
}

// repeatsEarlierRow reports whether an earlier row has the same record at the same position. The order of the rows then says which
// record is the first, whereas a dataset would choose pseudo-randomly.
func (r *reading) repeatsEarlierRow(e *dataplane.Event, row int64) bool {
	key, ok := e.AnswerKey()
	key.Time = e.Time
	key.Order = e.Order
	return ok && firstRow(r.recordRows, record{answer{e.Student, key}, strings.Clone(e.Skill)}, row) != row
}

// firstRow returns the row in which a key was first seen, and records the given row for a new key.
func firstRow[K comparable](rows map[K]int64, key K, row int64) int64 {
	if first, ok := rows[key]; ok {
		return first
	}
	rows[key] = row
	return row
}

// maxText limits the names in a table's records, which can exceed the table, because each skill of a row repeats the row's other names.
const maxText = 2 * scoring.MaxBody

// store adds a record. The limits of /invocations also bound the memory of a table.
func (r *reading) store(e dataplane.Event) error {
	r.text += len(e.Skill) + len(e.Item) + len(e.ID) + len(e.Together)
	if r.records.Len() == scoring.MaxAnswers || len(r.students) > scoring.MaxSequences || r.text > maxText {
		return fmt.Errorf("the table has more than %d answers, %d students or %d MiB of names: split it by student into several requests",
			scoring.MaxAnswers, scoring.MaxSequences, maxText>>20)
	}
	return r.records.AddFrom(&e)
}
