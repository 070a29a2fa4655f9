package cli

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/dataplane/format/csv"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/bytesize"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/value"
)

const (
	maxStudentListBytes = 256 << 20
	// maxHeaderLine is the last line of a single column that can be its header.
	maxHeaderLine = 20
	// maxNamedStudents is the number of students above which messages summarise them.
	maxNamedStudents = 10
)

// studentListFlags returns the flags that readStudentList reads.
func studentListFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "file", Usage: "read the student IDs from `FILE` (- for stdin): one ID per line, or a table with a header"},
		&cli.StringFlag{Name: "column", Usage: "`COLUMN` of --file with the student IDs (default: detected by name)"},
	}
}

// checkStudentSource returns an error unless a command has either arguments or --file.
func checkStudentSource(c *cli.Context) error {
	switch {
	case c.IsSet("file") && c.Args().Present():
		return usagef("pass either arguments or --file, but not both")
	case c.IsSet("column") && !c.IsSet("file"):
		return usagef("--column requires --file")
	case c.String("file") == "" && !c.Args().Present():
		return usagef("cohort student %s needs a student ID or --file FILE", c.Command.Name)
	}
	return nil
}

// readStudentList returns the distinct IDs in --file, or else the command's arguments.
func (p *program) readStudentList(c *cli.Context) ([]string, error) {
	if err := checkStudentSource(c); err != nil || c.Args().Present() {
		return c.Args().Slice(), err
	}
	name, data, err := p.readFileOrStdin(c.Context, c.String("file"))
	if err != nil {
		return nil, fmt.Errorf("--file: %w", err)
	}
	list, err := parseStudentList(c.Context, name, data, c.String("column"))
	if err != nil {
		return nil, err
	}
	if list.column != "" {
		name = fmt.Sprintf("column %q of %s", list.column, name)
	}
	if len(list.ids) == 0 {
		return nil, usagef("%s has no student IDs", name)
	}
	p.inform("read %s from %s", plural(len(list.ids), "student ID"), name)
	return list.ids, nil
}

// readFileOrStdin reads a list of students. name describes its source for messages.
func (p *program) readFileOrStdin(ctx context.Context, path string) (name string, data []byte, err error) {
	if path != "-" {
		data, err = readBounded(path, maxStudentListBytes)
		return path, data, err
	}
	var text bytes.Buffer
	done := make(chan error, 1)
	go func() { // runs until the process exits if the input never ends
		_, err := text.ReadFrom(io.LimitReader(p.in, maxStudentListBytes+1))
		done <- err
	}()
	select {
	case <-ctx.Done():
		return "", nil, ctx.Err()
	case err = <-done:
	}
	if text.Len() > maxStudentListBytes {
		return "", nil, fmt.Errorf("stdin is larger than %s", bytesize.Format(maxStudentListBytes))
	}
	return "stdin", text.Bytes(), err
}

// studentList collects the distinct IDs of a file.
type studentList struct {
	ids    []string
	column string // empty if the file has no header
	seen   map[string]bool
	masker *mask.Masker
}

// parseStudentList parses one ID per line, or any table that an import reads. column may be empty.
func parseStudentList(ctx context.Context, name string, data []byte, column string) (*studentList, error) {
	list := &studentList{column: column, seen: map[string]bool{}, masker: mask.New(nil)}
	cells, isSingleColumn := splitSingleColumn(data)
	header := slices.IndexFunc(cells[:min(len(cells), maxHeaderLine)], func(cell string) bool {
		if column == "" {
			return isStudentHeader(cell)
		}
		return strings.EqualFold(cell, column)
	})
	switch {
	case header > 0 && column == "" && value.Name(strings.Join(cells[:header], "")) != "":
		return nil, usagef("%s, line %d: %q may be a header or an ID: pass --column %[3]q to skip the lines above it, or begin "+
			"the file with the header \"student\"", name, header+1, cells[header])
	case header >= 0:
		list.column = cells[header]
		clear(cells[:header+1])
	case !isSingleColumn || column != "":
		open := func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
		return list, list.addTable(ctx, decode.File{Name: name, Open: open})
	}
	for k, cell := range cells {
		if err := list.addID(cell); err != nil {
			return nil, usagef("%s, line %d: %v", name, k+1, err)
		}
	}
	return list, nil
}

// singleCell matches a line with one quoted or unquoted cell. Spreadsheets may add empty cells.
var singleCell = regexp.MustCompile(`^[\s,;]*(?:"((?:[^"]|"")*)"|([^",;\x00-\x1f]*))[\s,;]*$`)

// splitSingleColumn returns the cell of each line. ok is false unless data is text with a single column.
func splitSingleColumn(data []byte) (cells []string, ok bool) {
	decoded, _ := csv.ToUTF8(bufio.NewReader(bytes.NewReader(data)), "")
	text, err := io.ReadAll(decoded)
	if err != nil {
		return nil, false
	}
	for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text))) {
		match := singleCell.FindStringSubmatch(line)
		if match == nil {
			return nil, false
		}
		cell := strings.ReplaceAll(match[1], `""`, `"`) + match[2]
		cells = append(cells, strings.TrimSpace(cell))
	}
	return cells, true
}

func isStudentHeader(name string) bool {
	return strings.EqualFold(name, "id") || detect.GuessColumns([]string{name}).Student != ""
}

// addTable adds the IDs in a table. It never chooses among several possible columns, because an erasure cannot be undone.
func (l *studentList) addTable(ctx context.Context, file decode.File) error {
	if l.column == "" {
		header, err := decode.Header(ctx, file)
		if err != nil {
			return err
		}
		candidates := slices.DeleteFunc(slices.Clone(header), func(name string) bool { return !isStudentHeader(name) })
		if len(candidates) != 1 || strings.EqualFold(candidates[0], "id") { // "id" may number the rows
			return usagef("%s: cannot tell which column has the student IDs: pass --column COLUMN, or write one ID per line and "+
				"quote IDs with commas or semicolons. The file has these columns: %s", file.Name, quoteFirstNames(header))
		}
		l.column = candidates[0]
	}
	return table.ScanStudents(ctx, file, l.column, l.addID)
}

// addID adds an ID, unless it is empty or repeated. It rejects an ID that a spreadsheet has changed, such as 1.23E+15.
func (l *studentList) addID(id string) error {
	id = strings.Clone(strings.TrimSpace(id))
	masked, err := table.MaskStudent(l.masker, id)
	if err != nil || masked == "" || l.seen[value.StoredID(id)] {
		return err
	}
	l.seen[value.StoredID(id)] = true
	l.ids = append(l.ids, id)
	return nil
}

// quoteFirstNames lists up to maxNamedStudents names, and counts the others.
func quoteFirstNames(names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), maxNamedStudents)] {
		quoted = append(quoted, fmt.Sprintf("%q", name))
	}
	text := strings.Join(quoted, ", ")
	if len(names) > len(quoted) {
		text += " and " + groupDigits(len(names)-len(quoted)) + " more"
	}
	return text
}
