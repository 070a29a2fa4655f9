package student

import (
	"bytes"
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"cohort/cli/exitcode"
	"cohort/dataplane/format/csv"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// maxHeaderLine is the number of non-empty lines of a single column that are searched for its header.
const maxHeaderLine = 20

// studentList collects the distinct IDs of a file.
type studentList struct {
	ids    []string
	column string // empty if the file has no header
	seen   map[string]bool
	masker *mask.Masker
}

// listLine is a non-empty line of a list with a single column.
type listLine struct {
	text     string // without quotes and surrounding spaces
	number   int    // 1-based
	column   int    // number of empty cells before the text
	isQuoted bool
}

// parseStudentList parses one ID per line, or a table with a header in any format that an import reads. column may be
// empty. It returns an error for a list whose meaning is in doubt.
func parseStudentList(ctx context.Context, name string, data []byte, column string) (*studentList, error) {
	if detect.ArePositions([schema.NumFields]string{schema.FieldStudent: column}) {
		return nil, exitcode.Usagef("--column %s may be a position or a name: give %s a header row, with \"student\" over the IDs",
			column, name)
	}
	list := &studentList{column: column, seen: map[string]bool{}, masker: mask.New(nil)}
	lines, isSingleColumn := splitSingleColumn(data)
	header := findHeaderLine(lines, column)
	switch {
	case header > 0 && column == "" && !isLayout(lines[header].text):
		return nil, exitcode.Usagef("%s, line %d: %q may be a header or an ID: pass --column %[3]q to skip the lines above it, or %s",
			name, lines[header].number, lines[header].text, adviseHeader)
	case header == 0 || (header > 0 && column != ""):
		list.column = lines[header].text
		return list, list.addLines(name, lines[header+1:])
	case isSingleColumn && column == "":
		return list, list.addLines(name, lines)
	}
	open := func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
	return list, list.addTable(ctx, decode.File{Name: name, Open: open, SingleTable: true, FixedEncoding: true})
}

// singleCell matches a line with one quoted or unquoted cell. Spreadsheets may add empty cells.
var singleCell = regexp.MustCompile(`^([\s,;]*)(?:"((?:[^"]|"")*)"|([^",;\x00-\x1f]*))[\s,;]*$`)

// splitSingleColumn returns the non-empty lines. ok is false unless data is text with a single column.
func splitSingleColumn(data []byte) (lines []listLine, ok bool) {
	text, err := io.ReadAll(csv.ToUTF8(bytes.NewReader(data), ""))
	if err != nil {
		return nil, false
	}
	number := 0
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))) {
		number++
		match := singleCell.FindStringSubmatch(line)
		if match == nil {
			return nil, false
		}
		indent := match[1]
		quoted, plain := match[2], match[3]
		cell := strings.TrimSpace(strings.ReplaceAll(quoted, `""`, `"`) + plain)
		namesSeparator := number == 1 && cell == "sep=" // Excel does not show the line sep=;
		if value.Name(cell) == "" || namesSeparator {
			continue
		}
		column := strings.Count(indent, ",") + strings.Count(indent, ";") + strings.Count(indent, "\t")
		if len(lines) > 0 && column != lines[0].column {
			return nil, false
		}
		lines = append(lines, listLine{text: cell, number: number, column: column, isQuoted: quoted != ""})
	}
	return lines, true
}

// findHeaderLine returns the index of the first line that may be the header, or −1. column may be empty.
func findHeaderLine(lines []listLine, column string) int {
	return slices.IndexFunc(lines[:min(len(lines), maxHeaderLine)], func(line listLine) bool {
		if column != "" {
			return strings.EqualFold(line.text, column)
		}
		return isStudentHeader(line.text) && !strings.Contains(line.text, "|") // user|id names two columns
	})
}

func isStudentHeader(name string) bool {
	return strings.EqualFold(name, "id") || detect.GuessColumns([]string{name}).Student != ""
}

// addLines adds the IDs of a single column. lines does not include the header.
func (l *studentList) addLines(name string, lines []listLine) error {
	if line, ok := findSecondHeading(lines); ok {
		return exitcode.Usagef("%s, line %d: %q may be the heading of a second list. Save only "+
			"the intended IDs as a plain list, without empty lines",
			name, line.number, line.text)
	}
	for _, line := range lines {
		if err := l.addLine(line); err != nil {
			return exitcode.Usagef("%s, line %d: %v", name, line.number, err)
		}
	}
	if l.column != "" || len(l.ids) == 0 {
		return nil
	}
	if err := checkNotHeader(l.ids); err != nil {
		return exitcode.Usagef("%s, line %d: %v", name, lines[0].number, err)
	}
	return nil
}

// findSecondHeading returns the only line without a digit, if it follows an empty line and stands between IDs.
func findSecondHeading(lines []listLine) (heading listLine, ok bool) {
	isWord := func(line listLine) bool { return !strings.ContainsFunc(line.text, unicode.IsDigit) }
	k := slices.IndexFunc(lines, isWord)
	if k <= 0 || k == len(lines)-1 || slices.ContainsFunc(lines[k+1:], isWord) {
		return heading, false
	}
	return lines[k], lines[k].number > lines[k-1].number+1
}

func (l *studentList) addLine(line listLine) error {
	if line.isQuoted {
		return l.addID(line.text)
	}
	if err := l.addCell(line.text); err != nil || l.column != "" {
		return err
	}
	return checkNotColumns(line.text)
}

// addTable adds the IDs in a table.
func (l *studentList) addTable(ctx context.Context, file decode.File) error {
	if l.column == "" {
		header, err := decode.Header(ctx, file)
		if err != nil {
			return err
		}
		if err := decode.CheckGuess(file, header, findStudentColumn); err != nil {
			return err
		}
		l.column = findStudentColumn(header)
		if l.column == "" {
			if err := file.CheckNames(header...); err != nil {
				return err
			}
			return exitcode.Usagef("%s: cannot tell which column has the student IDs. The first row has: %s. If this row is the header, pass "+
				"--column COLUMN. Otherwise insert a row above it, with \"student\" over the IDs", file.Name, quoteFirstNames(header))
		}
	}
	return table.ScanStudents(ctx, file, l.column, l.addCell)
}

// findStudentColumn returns the only column whose name says that it has student IDs, or "". It never chooses among several
// possible columns, because an erasure cannot be undone.
func findStudentColumn(header []string) string {
	names := slices.DeleteFunc(slices.Clone(header), value.Missing)
	if !detect.AreNames(names) { // a row such as 7,student is data
		return ""
	}
	candidates := slices.DeleteFunc(names, func(name string) bool { return !isStudentHeader(name) })
	if len(candidates) != 1 || strings.EqualFold(candidates[0], "id") { // "id" may number the rows
		return ""
	}
	return candidates[0]
}

// addCell adds the ID in an unquoted line or in the cell of a table, unless it may be part of the layout.
func (l *studentList) addCell(text string) error {
	text = strings.TrimSpace(text)
	if value.Name(text) == "" {
		return nil
	}
	if err := checkNotLayout(text, l.column); err != nil {
		return err
	}
	return l.addID(text)
}

// addID adds a trimmed ID, unless it is repeated. It rejects an ID that a spreadsheet has changed, such as 1.23E+15.
func (l *studentList) addID(id string) error {
	if err := checkNotFormatted(id); err != nil {
		return err
	}
	id = strings.Clone(id)
	_, err := table.MaskStudent(l.masker, id)
	if err != nil || l.seen[value.StoredID(id)] {
		return err
	}
	l.seen[value.StoredID(id)] = true
	l.ids = append(l.ids, id)
	return nil
}
