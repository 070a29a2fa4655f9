// Package spreadsheet writes CSV reports that are safe to open in a spreadsheet.
package spreadsheet

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
)

// Writer writes CSV in which no text is evaluated as a formula (CSV injection, CWE-1236).
//
// It puts an apostrophe before text that begins with =, +, -, @, a tab or a line break. Numbers such
// as -0.5 are not changed. Leading spaces and apostrophes are skipped in this test, so a program
// gets the original text back by removing the first apostrophe of each field that matches
// ^'[' ]*[=+@\t\r\n-].
type Writer struct {
	csv *csv.Writer
	row []string
}

// NewWriter returns a buffered writer. The caller must call Flush.
func NewWriter(w io.Writer) *Writer { return &Writer{csv: csv.NewWriter(w)} }

// Write writes one row.
func (w *Writer) Write(row []string) error {
	w.row = w.row[:0]
	for _, field := range row {
		w.row = append(w.row, escape(field))
	}
	return w.csv.Write(w.row)
}

// Flush writes the buffered rows and returns the first error of any write.
func (w *Writer) Flush() error {
	w.csv.Flush()
	return w.csv.Error()
}

// WriteAll writes a whole report.
func WriteAll(out io.Writer, rows [][]string) error {
	w := NewWriter(out)
	for _, row := range rows {
		if err := w.Write(row); err != nil {
			return err
		}
	}
	return w.Flush()
}

// AppendField appends a text to a line of CSV. It escapes formulas as Writer does, and quotes the text if necessary.
func AppendField(line []byte, field string) []byte {
	field = escape(field)
	if !needsQuotes(field) {
		return append(line, field...)
	}
	line = append(line, '"')
	for _, c := range []byte(field) {
		if c == '"' {
			line = append(line, '"')
		}
		line = append(line, c)
	}
	return append(line, '"')
}

func needsQuotes(field string) bool {
	for _, c := range []byte(field) {
		if c <= ',' && (c == ',' || c == '"' || c == '\n' || c == '\r') {
			return true
		}
	}
	return strings.HasPrefix(field, " ") // some readers skip unquoted spaces
}

var signedNumber = regexp.MustCompile(`^[+-](\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$`)

func escape(field string) string {
	rest := field
	for rest != "" && (rest[0] == '\'' || rest[0] == ' ') {
		rest = rest[1:]
	}
	if rest == "" || strings.IndexByte("=+-@\t\r\n", rest[0]) < 0 || signedNumber.MatchString(field) {
		return field
	}
	return "'" + field
}
