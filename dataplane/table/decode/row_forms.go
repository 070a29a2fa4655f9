package decode

import (
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// Not every row of a table is one answer. Tables also have additional headers, summary rows and rows with several
// answers.

// rowForms holds the state that is needed to classify the rows of a table.
type rowForms struct {
	header   []string
	headers  headerWords
	students idForm
	minWidth int  // see File.requiredWidth
	ragged   bool // fitRagged has changed a row
}

// useHeader binds the mapping to a header for the rows that follow.
func (t *tableDecoder) useHeader(header []string) error {
	m, err := t.file.bindTable(header, t.w.s.names)
	if err != nil {
		return err
	}
	if err := t.w.flush(); err != nil { // flush first, because all rows of a batch must share one mapping
		return err
	}
	t.mapping = m
	t.w.mapping = m
	t.header = header
	t.width = len(header)
	t.minWidth = t.file.requiredWidth(header, t.w.s.names)
	// Remember the names, so that isHeader recognises later headers.
	if !t.file.Rules.Before(schema.FormRules) && !detect.ArePositions(t.file.ownNames(t.w.s.names)) {
		t.headers.add(header)
	}
	return nil
}

// takeRow classifies a row of the table, and adds its answers to the batch. It ignores a blank row, switches to an
// additional header, and counts a summary row as skipped. A row of a wide table gives one answer per question.
func (t *tableDecoder) takeRow(row [][]byte) error {
	if t.file.Rules.Before(schema.FormRules) {
		return t.addRow(row)
	}
	if err := t.noteBlockRow(row); err != nil {
		return err
	}
	row = t.fitWidth(row)
	switch {
	case t.hasOnlyGaps(row):
		if !isBlank(row) {
			t.wideRows++ // an absent student keeps a row number, so that the later students keep theirs
		}
		return nil
	case t.isHeader(row):
		return t.followHeader(row)
	case len(row) != t.width:
		return t.addRow(row) // addRow reports the wrong number of fields
	case t.w.s.search == nil && t.isSummary(row): // a student may be called "Media"
		return t.w.addSkipped(t.rows.number(), summaryReason)
	case t.questions != nil:
		return t.addAnswers(t.rows.number(), row)
	}
	return t.addAnswer(row)
}

// layout returns text to append to the format description. It is empty for an ordinary table.
func (t *tableDecoder) layout() string {
	if t.ragged {
		return ", rows of different lengths"
	}
	if t.questions == nil {
		return ""
	}
	return ", a row for each student"
}

// textsOf returns a copy of a row.
func textsOf(row [][]byte) []string {
	texts := make([]string, len(row))
	for k, cell := range row {
		texts[k] = string(cell)
	}
	return texts
}
