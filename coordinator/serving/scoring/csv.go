package scoring

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
)

func (c *counter) countCSV(body []byte) error {
	rows, err := countCSVRows(body)
	if err != nil {
		return err
	}
	if err := c.addAnswers(max(rows-1, 0)); err != nil {
		return err
	}
	r := csv.NewReader(bytes.NewReader(body))
	r.ReuseRecord = true
	header, _ := r.Read() // the error is ignored, because the replica reports malformed CSV
	at := slices.Index(header, studentColumn)
	if at < 0 {
		return nil
	}
	for row, malformed := r.Read(); malformed == nil; row, malformed = r.Read() {
		if err := c.addStudent([]byte(row[at])); err != nil {
			return err
		}
	}
	return nil
}

// countCSVRows returns the number of rows that are not empty, including the header. It rejects
// large rows, because encoding/csv copies a row several times and allocates 40 bytes for each field.
func countCSVRows(body []byte) (rows int, err error) {
	start := 0
	commas := 0
	quoted := false
	inRow := false
	for at, b := range body {
		switch {
		case at-start > maxRowBytes:
			return 0, fmt.Errorf("row %d of the CSV is longer than %d bytes: check its quotes, and leave out unused columns", rows, maxRowBytes)
		case b == '"':
			quoted = !quoted
		case quoted, b == '\r':
			continue
		case b == '\n':
			start = at + 1
			commas = 0
			inRow = false
			continue
		case b == ',':
			commas++
		}
		if !inRow {
			rows++
			inRow = true
		}
		if commas >= maxColumns {
			return 0, fmt.Errorf("row %d of the CSV has more than %d columns: send only student, skill, correct and item", rows, maxColumns)
		}
	}
	return rows, nil
}
