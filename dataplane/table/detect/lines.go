package detect

import (
	"bufio"
	"hash"
	"io"
	"slices"
	"strings"
)

// ValueLine is a line that is not blank.
type ValueLine struct {
	Number int64
	Values []string
}

// LineReader splits the lines of a text into values.
type LineReader struct {
	scanner   *bufio.Scanner
	separator string
	Number    int64 // 1-based number of the last line, counting blank lines
}

// NewLineReader returns a reader that splits each line of text at separator.
func NewLineReader(text io.Reader, separator string) *LineReader {
	scanner := bufio.NewScanner(text)
	scanner.Buffer(nil, MaxBlockLine)
	return &LineReader{scanner: scanner, separator: separator}
}

// Next returns the next line that has a value, or io.EOF.
func (r *LineReader) Next() (ValueLine, error) {
	for r.scanner.Scan() && r.scanner.Err() == nil { // after a read error, the scanner still returns the partial line
		r.Number++
		if values := splitValues(r.scanner.Text(), r.separator); len(values) > 0 {
			return ValueLine{Number: r.Number, Values: values}, nil
		}
	}
	if err := r.scanner.Err(); err != nil {
		return ValueLine{}, err
	}
	return ValueLine{}, io.EOF
}

// splitValues splits a line. It removes trailing separators, quotes, and the brackets of a Python list.
func splitValues(line, separator string) []string {
	values := strings.Split(strings.TrimSpace(line), separator)
	for k, v := range values {
		values[k] = strings.Trim(v, " \t\"'[]")
	}
	for len(values) > 0 && values[len(values)-1] == "" {
		values = values[:len(values)-1]
	}
	return values
}

// IsAbsent reports whether a list is pyKT's placeholder for data that a dataset does not have.
func IsAbsent(values []string) bool { return slices.Equal(values, []string{"NA"}) }

// MaxBlockLine is the maximum length of a line in bytes. A single line lists all answers of a student.
const MaxBlockLine = 16 << 20

// HashLines writes the values of lines to h in a form that does not depend on the file's separator or line endings.
func HashLines(h hash.Hash, lines []ValueLine) {
	for _, line := range lines {
		h.Write([]byte(strings.Join(line.Values, ",") + "\n"))
	}
}
