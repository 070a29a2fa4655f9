package scoring

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
)

// countCSV counts each row after the header as one answer, and collects the students if there is a student column. It
// returns an error only if a limit is exceeded.
func (c *counter) countCSV(body []byte) error {
	rows, err := countCSVRows(body)
	if err != nil {
		return err
	}
	answers := max(rows-1, 0) // the first row is the header
	if err := c.addAnswers(answers); err != nil {
		return err
	}

	r := csv.NewReader(bytes.NewReader(body))
	r.ReuseRecord = true
	header, _ := r.Read() // the error is ignored, because the replica reports malformed CSV
	studentIndex := slices.Index(header, studentColumn)
	if studentIndex < 0 {
		return nil
	}
	for {
		row, err := r.Read()
		if err != nil {
			return nil //nolint:nilerr // the body has ended, or it is malformed, which the replica reports
		}
		if err := c.addStudent([]byte(row[studentIndex])); err != nil {
			return err
		}
	}
}

// countCSVRows returns the number of rows that are not empty, including the header. It rejects
// large rows, because encoding/csv copies a row several times and allocates 40 bytes for each field.
func countCSVRows(body []byte) (rows int, err error) {
	rowStart := 0
	commas := 0
	quoted := false
	isRowCounted := false
	for offset, b := range body {
		switch {
		case offset-rowStart > maxRowBytes:
			return 0, fmt.Errorf("row %d of the CSV is longer than %d bytes: check its quotes, and leave out unused columns", rows, maxRowBytes)
		case b == '"':
			quoted = !quoted
		case quoted, b == '\r': // commas and newlines inside quotes are not separators
			continue
		case b == '\n':
			rowStart = offset + 1
			commas = 0
			isRowCounted = false
			continue
		case b == ',':
			commas++
		}
		if !isRowCounted { // a row counts from its first byte, so empty rows are skipped
			rows++
			isRowCounted = true
		}
		if commas >= maxColumns {
			return 0, fmt.Errorf("row %d of the CSV has more than %d columns: send only student, skill, correct and item", rows, maxColumns)
		}
	}
	return rows, nil
}
