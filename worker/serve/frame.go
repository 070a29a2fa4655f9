package serve

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"cohort/coordinator/serving/scoring"
	"cohort/dataplane/format/jsonscan"
)

// frameColumns lists the columns that are read from a data frame; it may have others. Each row is one
// answer. Without times, the rows of a student are in the order of the answers.
func frameColumns() []string {
	return append(append(make([]string, 0, len(jsonRow{})), "student", "skill", "correct", "item"), timeColumns()...)
}

// answerColumns is the number of frameColumns before the timeColumns.
const answerColumns = 4

// requiredColumns lists the frameColumns that a data frame must have.
func requiredColumns() []string { return frameColumns()[:3] }

// jsonRow has the JSON text of one row's frameColumns. An absent column is nil.
type jsonRow [answerColumns + 7][]byte

// frame collects the rows of a data frame by student. The students are in the order in which they
// first appear.
type frame struct {
	m     *servedModel
	index map[string]int // student ID → index in rows
	rows  []history      // one history per student
}

func (m *servedModel) newFrame() *frame { return &frame{m: m, index: map[string]int{}} }

// add adds a row. item is nil if it is unknown. The first argument returns the row's location, which error messages use
// instead of the student's ID.
func (f *frame) add(where func() string, student, skill, correct, item any, t timeCells) error {
	name, ok := asWritten(student)
	if !ok || name == "" {
		return badRequest("%s, column student: expected the student's id", where())
	}
	place := func(field string) string { return where() + ", column " + field }
	a, err := f.m.answer(place, skill, correct, item)
	if err != nil {
		return err
	}
	k, known := f.index[name]
	if !known {
		k = len(f.rows)
		f.index[name] = k
		f.rows = append(f.rows, history{})
	}
	f.rows[k].add(a, t)
	return nil
}

// addJSON decodes a row and adds it.
func (f *frame) addJSON(where func() string, row jsonRow) (err error) {
	var v [answerColumns]any
	for c, cell := range row[:answerColumns] {
		if v[c], err = decodeCell(func() string { return where() + ", column " + frameColumns()[c] }, cell); err != nil {
			return err
		}
	}
	return f.add(where, v[0], v[1], v[2], v[3], jsonTimeCells(row[answerColumns:]))
}

// sequences returns each student's answers, or an error if there are no students.
func (f *frame) sequences(field string) ([]history, error) {
	return f.rows, checkNotEmpty(field, f.rows)
}

// parseSplit reads {"columns": [names], "data": [[values], …]}. It ignores "index".
func (m *servedModel) parseSplit(text []byte) ([]history, error) {
	columns, data := scoring.SplitFrame(text)
	if !jsonscan.IsObject(text) || !isList(columns) || !isList(data) {
		return nil, badRequest(`dataframe_split: expected {"columns": [names], "data": [[values], …]}`)
	}
	places, err := locateColumns("dataframe_split.columns", func(want string) int {
		for k, name := range jsonscan.Elements(columns) {
			if string(jsonscan.Text(name)) == want {
				return k
			}
		}
		return -1
	})
	if err != nil {
		return nil, err
	}
	f := m.newFrame()
	width := jsonscan.Len(columns)
	for k, cells := range jsonscan.Elements(data) {
		where := func() string { return fmt.Sprintf("dataframe_split.data[%d]", k) }
		row := jsonRow{}
		count := 0
		for at, cell := range jsonscan.Elements(cells) {
			if c := slices.Index(places[:], at); c >= 0 {
				row[c] = cell
			}
			count++
		}
		if count != width {
			return nil, badRequest("%s has %d values, but there are %d columns", where(), count, width)
		}
		if err := f.addJSON(where, row); err != nil {
			return nil, err
		}
	}
	return f.sequences("dataframe_split.data")
}

// locateColumns returns the index of each of the frameColumns in a header, or -1 for an absent optional column.
func locateColumns(what string, indexOf func(column string) int) (places [len(jsonRow{})]int, err error) {
	for k, want := range frameColumns() {
		places[k] = indexOf(want)
		if places[k] < 0 && k < len(requiredColumns()) {
			return places, badRequest("%s: column %q is missing; the required columns are %s", what, want, strings.Join(requiredColumns(), ", "))
		}
	}
	return places, nil
}

// lookupColumns returns the values of the frameColumns in a JSON object, or an error if a required column is missing.
func lookupColumns(where func() string, object []byte) (row jsonRow, err error) {
	jsonscan.Lookup(object, frameColumns(), row[:])
	for c, want := range requiredColumns() {
		if row[c] == nil {
			return row, badRequest("%s: column %q is missing", where(), want)
		}
	}
	return row, nil
}

// isRecord reports whether an element of the request's "inputs" or "instances" list is a data frame row rather than a
// sequence.
func isRecord(object []byte) bool {
	var row jsonRow
	jsonscan.Lookup(object, frameColumns(), row[:])
	return row[0] != nil
}

// parseRecords reads [{"student": …, "skill": …, "correct": …}, …].
func (m *servedModel) parseRecords(field string, text []byte) ([]history, error) {
	notRecords := func() error {
		return badRequest("%s: expected a list of objects with %s", field, strings.Join(requiredColumns(), ", "))
	}
	if !isList(text) {
		return nil, notRecords()
	}
	f := m.newFrame()
	for k, record := range jsonscan.Elements(text) {
		if !jsonscan.IsObject(record) {
			return nil, notRecords()
		}
		where := func() string { return fmt.Sprintf("%s[%d]", field, k) }
		row, err := lookupColumns(where, record)
		if err != nil {
			return nil, err
		}
		if err := f.addJSON(where, row); err != nil {
			return nil, err
		}
	}
	return f.sequences(field)
}

// parseColumns reads {"student": [values], "skill": [values], "correct": [values]}.
func (m *servedModel) parseColumns(field string, text []byte) ([]history, error) {
	for _, column := range jsonscan.Fields(text) {
		if !isList(column) {
			return nil, badRequest("%s: expected a list of sequences, or an object with lists of %s", field, strings.Join(requiredColumns(), ", "))
		}
	}
	columns, err := lookupColumns(func() string { return field }, text)
	if err != nil {
		return nil, err
	}
	count := jsonscan.Len(columns[0])
	for c, column := range columns {
		if (c < len(requiredColumns()) || !isAbsent(column)) && jsonscan.Len(column) != count {
			return nil, badRequest("%s: the columns do not have the same length", field)
		}
	}
	f := m.newFrame()
	for k, row := range zipColumns(columns, count) {
		where := func() string { return fmt.Sprintf("%s, row %d", field, k) }
		if err := f.addJSON(where, row); err != nil {
			return nil, err
		}
	}
	return f.sequences(field)
}

// zipColumns yields the first count rows of a data frame that has a list for each column.
func zipColumns(columns jsonRow, count int) iter.Seq2[int, jsonRow] {
	return func(yield func(int, jsonRow) bool) {
		var cursors [len(columns)]jsonscan.Cursor
		for c, column := range columns {
			cursors[c] = jsonscan.Open(column)
		}
		for k := range count {
			var row jsonRow
			for c := range row {
				row[c] = cursors[c].Next()
			}
			if !yield(k, row) {
				return
			}
		}
	}
}

// parseCSV reads a data frame as CSV with a header.
func (m *servedModel) parseCSV(text []byte) ([]history, error) {
	r := csv.NewReader(bytes.NewReader(text))
	r.ReuseRecord = true
	header, err := r.Read()
	if err != nil {
		return nil, badRequest("the CSV has no header; the required columns are %s", strings.Join(requiredColumns(), ","))
	}
	if len(header) == 1 && strings.ContainsAny(header[0], ";\t") {
		return nil, badRequest("the CSV's header has no comma: separate the columns with commas")
	}
	places, err := locateColumns("the CSV's header", func(want string) int { return slices.Index(header, want) })
	if err != nil {
		return nil, err
	}
	f := m.newFrame()
	for row := 2; ; row++ {
		v, err := r.Read()
		if errors.Is(err, io.EOF) {
			return f.sequences("the CSV")
		}
		where := func() string { return fmt.Sprintf("row %d of the CSV", row) }
		if err != nil {
			return nil, badRequest("%s: %v", where(), err)
		}
		for c, at := range places[:answerColumns] {
			if at >= 0 && len(v[at]) > maxCell {
				return nil, cellTooLong(where() + ", column " + frameColumns()[c])
			}
		}
		var item any
		if places[3] >= 0 {
			item = v[places[3]]
		}
		times := newTimeCells(func(c int) (string, bool) {
			if at := places[answerColumns+c]; at >= 0 {
				return v[at], true
			}
			return "", false
		})
		if err := f.add(where, v[places[0]], v[places[1]], v[places[2]], item, times); err != nil {
			return nil, err
		}
	}
}

// quoteJSON encodes a name as a JSON string.
func quoteJSON(name string) []byte {
	b, _ := json.Marshal(name) // a string can always be encoded
	return b
}
