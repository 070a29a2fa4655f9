package decode

import (
	"slices"
	"strconv"

	"cohort/dataplane/phrase"
	"cohort/dataplane/table/schema"
)

// requiredWidth returns the number of fields that a row of a table without a header must have, or 0 if every row must
// be as long as the first row.
//
// A row may also be longer because a name contains an unquoted separator. If the last field of the first row is a name,
// nothing would reveal that error, so the rows of such a table must have equal lengths.
func (f *File) requiredWidth(first []string, names [schema.NumFields]string) int {
	if f.Rules.Before(schema.IdentityRules) || !f.lacksHeader(first, names) {
		return 0
	}
	width := 0          // the highest mapped position
	endsInName := false // the column at that position may hold free text, unlike an answer or a time
	for field, expression := range f.allNames(names) {
		for _, name := range schema.OperandNames(expression) {
			position, err := strconv.Atoi(name)
			if err == nil && position > width {
				width = position
				endsInName = schema.Field(field) != schema.FieldCorrect && schema.Field(field) != schema.FieldTime
			}
		}
	}
	if endsInName && width == len(first) {
		return 0
	}
	return width
}

// fitRagged cuts or pads a row of a table without a header to the length of the first row. It returns the row unchanged
// if the row lacks a mapped column, or if the table requires rows of equal length.
func (t *tableDecoder) fitRagged(row [][]byte) [][]byte {
	if t.minWidth == 0 || len(row) < t.minWidth {
		return row
	}
	t.ragged = true
	if len(row) > t.width {
		return row[:t.width]
	}
	return append(slices.Clip(row), make([][]byte, t.width-len(row))...) // Clip protects the reader's buffer
}

// widthFault returns the fault of a row that has the wrong number of fields.
func (t *tableDecoder) widthFault() *schema.Fault {
	if t.minWidth > 0 {
		return &schema.Fault{Text: "the row has too few fields for the mapped columns, which need " + strconv.Itoa(t.minWidth)}
	}
	return &schema.Fault{Text: phrase.RaggedRow.Format(t.width)}
}
