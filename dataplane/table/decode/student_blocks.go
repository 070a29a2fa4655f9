package decode

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"strconv"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// decodeBlocks sends the answers from a file that has a block of lines for each student (see detect.BlockLayout). If
// the file has another layout, found is false and no input is consumed.
func (f *File) decodeBlocks(s *sender, text *bufio.Reader) (found bool, err error) {
	if f.Rules.Before(schema.ExportRules) || !detect.StartsWithBlockHead(text) {
		return false, nil
	}
	sample, err := text.Peek(dataplane.MaxLine)
	if err != nil && !errors.Is(err, io.EOF) {
		return true, f.textError(1, err)
	}
	if err == nil { // the file continues, so drop the incomplete last line
		sample = sample[:bytes.LastIndexByte(sample, '\n')+1]
	}
	layout := detect.Blocks(sample)
	if layout == nil {
		return false, nil
	}
	rows := &blockRows{BlockLayout: layout, file: f, in: detect.NewLineReader(text, layout.Separator), content: sha256.New()}
	rows.content.Write(layout.Digest)
	describe := func() string { return fmt.Sprintf("text with %d lines for each student", layout.Lines) }
	return true, f.decodeTable(s, rows, describe)
}

// blockRows presents the blocks of a text as a table with a header and one row for each answer.
type blockRows struct {
	*detect.BlockLayout

	file    *File
	in      *detect.LineReader
	content hash.Hash // hash of the blocks so far; see studentID

	started  bool // the header has been returned
	block    []detect.ValueLine
	student  string
	at       int   // index of the next answer in the block
	position int64 // number of answers so far
	row      [][]byte
}

// number implements tableRows. It returns the line number of the current block's answers. While the block is
// incomplete, it returns the number of the last line read.
func (r *blockRows) number() int64 {
	if len(r.block) < r.Lines {
		return r.in.Number
	}
	return r.block[r.AnswerLine].Number
}

// next implements tableRows. It returns the header first, and then one row for each answer that is not padding.
func (r *blockRows) next() ([][]byte, error) {
	if !r.started {
		r.started = true
		return toBytes(r.header()), nil
	}
	for {
		blockIsDone := len(r.block) == 0 || r.at == len(r.block[r.AnswerLine].Values)
		if blockIsDone {
			if err := r.readBlock(); err != nil {
				return nil, err
			}
		}
		r.at++
		if r.valueAt(r.AnswerLine) != schema.Padding {
			return r.answerRow(), nil
		}
	}
}

// header returns the column names. Without timestamps they are the default columns, so a job file need not name them.
func (r *blockRows) header() []string {
	if r.Timed {
		return []string{"user_id", "problem_id", "skill_id", "correct", "timestamp", "elapsed"}
	}
	return []string{"user_id", "problem_id", "skill_id", "correct", "order_id", "elapsed"}
}

// answerRow returns the row of the current answer.
func (r *blockRows) answerRow() [][]byte {
	r.position++
	skill := r.valueAt(r.SkillLine)
	timeOrPosition := strconv.FormatInt(r.position, 10)
	if r.Lines == detect.PyKTLines { // pyKT joins the skills of an answer with _
		skill = strings.ReplaceAll(skill, "_", value.ListSeparator)
	}
	if r.Timed {
		timeOrPosition = r.valueAt(r.TimeLine)
	}
	cells := [...]string{r.student, r.valueAt(r.ItemLine), skill, r.valueAt(r.AnswerLine), timeOrPosition, r.valueAt(r.ElapsedLine)}
	if r.row == nil {
		r.row = make([][]byte, len(cells))
	}
	for k, cell := range cells {
		r.row[k] = append(r.row[k][:0], cell...)
	}
	return r.row
}

// valueAt returns the value of the current answer in a line of the block. It returns "" if the line is a placeholder,
// or if line is 0, which means that the layout has no such line.
func (r *blockRows) valueAt(line int) string {
	if line == 0 || detect.IsAbsent(r.block[line].Values) {
		return ""
	}
	return r.block[line].Values[r.at-1] // next has already advanced r.at
}

// readBlock reads and checks the lines of the next student.
func (r *blockRows) readBlock() error {
	r.block = r.block[:0]
	r.at = 0
	for len(r.block) < r.Lines {
		line, err := r.in.Next()
		switch {
		case errors.Is(err, io.EOF) && len(r.block) > 0:
			return r.file.fault("the file ends in the middle of a student's block, which begins at line %d: each student needs %d lines",
				r.block[0].Number, r.Lines)
		case errors.Is(err, bufio.ErrTooLong):
			return r.file.fault("line %d is longer than %d bytes: convert the file to one row for each answer", r.in.Number+1, detect.MaxBlockLine)
		case err != nil:
			return err
		}
		count, _ := r.countOf(line)
		if len(r.block) == 0 && count == 0 {
			continue // a student with no answers has only this line, because blank lines are dropped
		}
		r.block = append(r.block, line)
	}
	if err := r.checkBlock(); err != nil {
		return err
	}
	r.student = r.studentID()
	return nil
}

// countOf returns the number of answers stated in the first line of a block, or -1 if the layout has no count. ok is
// false if head cannot be the first line of a block.
func (r *blockRows) countOf(head detect.ValueLine) (count int, ok bool) {
	if len(head.Values) != r.HeadWidth {
		return -1, false
	}
	if r.CountField < 0 {
		return -1, true
	}
	count, err := strconv.Atoi(head.Values[r.CountField])
	if err != nil || count < 0 {
		return -1, false
	}
	return count, true
}

// checkBlock returns an error if the lines of the block disagree about the number of answers. The error does not show
// the stated count, which may be a student ID.
func (r *blockRows) checkBlock() error {
	head := r.block[0]
	source := head // the line that determines the count
	count, ok := r.countOf(head)
	if !ok {
		return r.file.fault("line %d should begin a student's block, but its format differs from the first line of the file: "+
			"each student needs %d lines", head.Number, r.Lines)
	}
	if count < 0 {
		source = r.block[r.AnswerLine]
		count = len(source.Values)
	}
	for k, line := range r.block {
		if k == 0 || len(line.Values) == count {
			continue
		}
		isPlaceholder := k != r.AnswerLine && detect.IsAbsent(line.Values)
		if !isPlaceholder {
			return r.file.fault("line %d has %d values, which differs from the number of answers in line %d: each of a student's %d lines "+
				"except the first needs one value for each answer", line.Number, len(line.Values), source.Number, r.Lines)
		}
	}
	return nil
}

// studentID returns the ID of the block's student. If the file has no IDs, the ID is a hash of the file's values up to
// this block. Students from different files therefore get different IDs, and the file's name does not affect the
// dataset.
func (r *blockRows) studentID() string {
	if r.IdField >= 0 {
		return r.block[0].Values[r.IdField]
	}
	detect.HashLines(r.content, r.block)
	return fmt.Sprintf("student-%x", r.content.Sum(nil)[:12])
}
