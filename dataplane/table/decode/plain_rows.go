package decode

import (
	"slices"

	"cohort/dataplane/format/csv"
	"cohort/dataplane/table/schema"
)

// takePlainRows takes the rows of a text file as long as they are plain and buffered; see csv.PlainRows.
func (t *tableDecoder) takePlainRows(in *csv.Reader) error {
	for {
		rows := in.PeekPlain(batchRows)
		if rows.Len() == 0 {
			return nil
		}
		for k := 0; k < rows.Len(); {
			var err error
			if n := t.countOrdinary(&rows, k, t.w.room()); n > 0 {
				// Copy a run of ordinary rows into the batch at once.
				t.w.addPlain(&rows, k, n, in.Row()+1)
				in.SkipPlain(n)
				k += n
				err = t.w.end()
			} else {
				t.fields = rows.AppendFields(t.fields[:0], k)
				in.SkipPlain(1)
				k++
				err = t.takeRow(t.fields)
			}
			if err != nil {
				return err
			}
		}
	}
}

// countOrdinary returns how many consecutive rows, starting at the index from, are certainly answers. It counts at most
// limit rows. Such rows can bypass the checks of takeRow: an outcome of 0 or 1 rules out a header and a blank row, and
// a student with a digit or an @ rules out a summary.
func (t *tableDecoder) countOrdinary(rows *csv.PlainRows, from, limit int) int {
	students := t.places[schema.FieldStudent]
	outcomes := t.places[schema.FieldCorrect]
	if rows.Width != t.width || len(students) != 1 || len(outcomes) != 1 {
		return 0
	}
	student := students[0]
	outcome := outcomes[0]
	// A repeated header must not look like an answer, and isSummary must see the first student.
	if t.questions != nil || isBit(t.header[outcome]) || !t.students.seen {
		return 0
	}

	k := from
	end := min(rows.Len(), from+limit)
	for k < end && isBit(rows.Field(k, outcome)) && hasDigitOrAt(rows.Field(k, student)) {
		k++
	}
	return k - from
}

// isBit reports whether a cell is 0 or 1. The bytes '0' and '1' differ only in their lowest bit.
func isBit[Text string | []byte](cell Text) bool { return len(cell) == 1 && cell[0]|1 == '1' }

// room returns how many more rows fit into the current batch.
func (w *batchBuilder) room() int {
	if w.b == nil {
		return batchRows
	}
	return batchRows - w.b.N
}

// addPlain adds n rows, starting at the index from, to the current batch. It has the effect of calling begin and
// addCells for each row. number is the row number of the first row, for messages. The rows must fit into the batch; see
// room.
func (w *batchBuilder) addPlain(rows *csv.PlainRows, from, n int, number int64) {
	b := w.begin(number) // counts the first row, so n−1 rows remain
	numbers := slices.Grow(b.numbers, n)
	for k := 1; k < n; k++ {
		numbers = append(numbers, number+int64(k))
	}
	b.numbers = numbers
	b.N += n - 1
	w.next += int64(n - 1)
	w.arena, b.bounds = rows.AppendCells(w.arena, b.bounds, from, n, w.mapping.columns)
}
