package table

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// maxBlockLine is the maximum length in bytes of a line, which lists all answers of a student.
const maxBlockLine = 16 << 20

// decodeBlocks sends the answers of a text that has a block of lines for each student (see blockLayout). If the text has
// another layout, found is false and nothing is consumed.
func (f *File) decodeBlocks(s *sender, text *bufio.Reader) (found bool, err error) {
	if f.Plain || f.BelowLevel18 || !startsWithBlockHead(text) {
		return false, nil
	}
	sample, err := text.Peek(dataplane.MaxLine)
	if err != nil && !errors.Is(err, io.EOF) {
		return true, f.textError(1, err)
	}
	if err == nil {
		sample = sample[:bytes.LastIndexByte(sample, '\n')+1]
	}
	layout := detectBlocks(sample)
	if layout == nil {
		return false, nil
	}
	rows := &blockRows{blockLayout: layout, file: f, in: newLineReader(text, layout.separator), content: sha256.New()}
	rows.content.Write(layout.digest)
	return true, f.decodeTable(s, rows, func() string { return fmt.Sprintf("text with %d lines for each student", layout.lines) })
}

// valueLine is a line that is not blank.
type valueLine struct {
	number int64
	values []string
}

// lineReader splits the lines of a text into values.
type lineReader struct {
	scanner   *bufio.Scanner
	separator string
	number    int64 // of the last line, from 1; blank lines count
}

func newLineReader(text io.Reader, separator string) *lineReader {
	scanner := bufio.NewScanner(text)
	scanner.Buffer(nil, maxBlockLine)
	return &lineReader{scanner: scanner, separator: separator}
}

// next returns the next line that has a value, or io.EOF.
func (r *lineReader) next() (valueLine, error) {
	for r.scanner.Scan() && r.scanner.Err() == nil { // after a read error, the scanner still returns the partial line
		r.number++
		if values := splitValues(r.scanner.Text(), r.separator); len(values) > 0 {
			return valueLine{r.number, values}, nil
		}
	}
	if err := r.scanner.Err(); err != nil {
		return valueLine{}, err
	}
	return valueLine{}, io.EOF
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

// blockRows presents the blocks of a text as a table with a header and one row for each answer.
type blockRows struct {
	*blockLayout

	file    *File
	in      *lineReader
	content hash.Hash // of the blocks so far; see studentID

	started  bool // the header was returned
	block    []valueLine
	student  string
	at       int   // index of the next answer in the block
	position int64 // number of answers so far
	row      [][]byte
}

func (r *blockRows) number() int64 {
	if len(r.block) < r.lines {
		return r.in.number
	}
	return r.block[r.answerLine].number
}

func (r *blockRows) next() ([][]byte, error) {
	if !r.started {
		r.started = true
		return toBytes(r.header()), nil
	}
	for {
		if len(r.block) == 0 || r.at == len(r.block[r.answerLine].values) {
			if err := r.readBlock(); err != nil {
				return nil, err
			}
		}
		if r.at++; r.valueAt(r.answerLine) != padding {
			return r.answerRow(), nil
		}
	}
}

// header returns the column names. Without timestamps they are the default columns, so a job file need not name them.
func (r *blockRows) header() []string {
	if r.timed {
		return []string{"user_id", "problem_id", "skill_id", "correct", "timestamp", "elapsed"}
	}
	return []string{"user_id", "problem_id", "skill_id", "correct", "order_id", "elapsed"}
}

// answerRow returns the row of the current answer.
func (r *blockRows) answerRow() [][]byte {
	r.position++
	skill, at := r.valueAt(r.skillLine), strconv.FormatInt(r.position, 10)
	if r.lines == pyKTLines {
		skill = strings.ReplaceAll(skill, "_", value.ListSeparator)
	}
	if r.timed {
		at = r.valueAt(r.timeLine)
	}
	cells := [...]string{r.student, r.valueAt(r.itemLine), skill, r.valueAt(r.answerLine), at, r.valueAt(r.elapsedLine)}
	if r.row == nil {
		r.row = make([][]byte, len(cells))
	}
	for k, cell := range cells {
		r.row[k] = append(r.row[k][:0], cell...)
	}
	return r.row
}

// valueAt returns the value of the current answer in a line of the block, or "" if the line is absent.
func (r *blockRows) valueAt(line int) string {
	if line == 0 || isAbsent(r.block[line].values) {
		return ""
	}
	return r.block[line].values[r.at-1]
}

// readBlock reads and checks the lines of the next student.
func (r *blockRows) readBlock() error {
	r.block, r.at = r.block[:0], 0
	for len(r.block) < r.lines {
		line, err := r.in.next()
		switch {
		case errors.Is(err, io.EOF) && len(r.block) > 0:
			return r.file.fault("the file ends inside the student that begins at line %d: each student needs %d lines", r.block[0].number, r.lines)
		case errors.Is(err, bufio.ErrTooLong):
			return r.file.fault("line %d is longer than %d bytes: convert the file to one row for each answer", r.in.number+1, maxBlockLine)
		case err != nil:
			return err
		}
		if count, _ := r.countOf(line); len(r.block) > 0 || count != 0 { // a student without answers has only blank lists
			r.block = append(r.block, line)
		}
	}
	if err := r.checkBlock(); err != nil {
		return err
	}
	r.student = r.studentID()
	return nil
}

// countOf returns the number of answers that the first line of a block states, or -1 if the layout has no count. ok is
// false if the line cannot be the first line of a block.
func (r *blockRows) countOf(head valueLine) (count int, ok bool) {
	if len(head.values) != r.headWidth {
		return -1, false
	}
	if r.countField < 0 {
		return -1, true
	}
	count, err := strconv.Atoi(head.values[r.countField])
	if err != nil || count < 0 {
		return -1, false
	}
	return count, true
}

// checkBlock returns an error if the lines of the block disagree about the number of answers. The error does not show
// the stated count, which may be a student ID.
func (r *blockRows) checkBlock() error {
	head, source := r.block[0], r.block[0]
	count, ok := r.countOf(head)
	if !ok {
		return r.file.fault("line %d should begin a student, but differs from the first line of the file: each student needs %d lines", head.number, r.lines)
	}
	if count < 0 {
		source = r.block[r.answerLine]
		count = len(source.values)
	}
	for k, line := range r.block {
		if k > 0 && len(line.values) != count && (k == r.answerLine || !isAbsent(line.values)) {
			return r.file.fault("line %d has %d values, which differs from the number of answers in line %d: each of a student's %d lines "+
				"except the first needs one value for each answer", line.number, len(line.values), source.number, r.lines)
		}
	}
	return nil
}

// studentID returns the ID of the block's student. If the file has no IDs, the ID is a hash of the file's values up to this
// block. Students of different files therefore differ, and the name of the file does not affect the dataset.
func (r *blockRows) studentID() string {
	if r.idField >= 0 {
		return r.block[0].values[r.idField]
	}
	hashLines(r.content, r.block)
	return fmt.Sprintf("student-%x", r.content.Sum(nil)[:12])
}

func hashLines(h hash.Hash, lines []valueLine) {
	for _, line := range lines {
		h.Write([]byte(strings.Join(line.values, ",") + "\n"))
	}
}

// isAbsent reports whether a list is pyKT's placeholder for data that a dataset does not have.
func isAbsent(values []string) bool { return slices.Equal(values, []string{"NA"}) }
