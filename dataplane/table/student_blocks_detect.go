package table

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"

	"cohort/dataplane/table/value"
)

// blockShape says what the lines of a student's block contain. Line 0 is the head, which has the number of answers, an ID,
// or both. Each other line lists one value for each answer. An index of 0 means that there is no such line.
type blockShape struct {
	lines                                                  int
	itemLine, skillLine, answerLine, timeLine, elapsedLine int
}

const (
	pyKTLines    = 6
	maxHeadWidth = 2 // number of values in a head
)

// blockShapes returns the layouts of DKT and DKVMN, of AKT, and of pyKT's data.txt.
func blockShapes() []blockShape {
	return []blockShape{
		{lines: 3, skillLine: 1, answerLine: 2},
		{lines: 4, itemLine: 1, skillLine: 2, answerLine: 3},
		{lines: pyKTLines, itemLine: 1, skillLine: 2, answerLine: 3, timeLine: 4, elapsedLine: 5},
	}
}

// blockLayout describes a file of knowledge-tracing research code, which has a block of lines for each student.
type blockLayout struct {
	blockShape

	separator           string
	headWidth           int
	countField, idField int    // indexes in the head; -1: absent
	timed               bool   // the line of timestamps has values
	digest              []byte // of the first lines, which tells files apart that begin with the same student
}

// listSeparatorOf returns the separator between the values of a text.
func listSeparatorOf(sample []byte) string {
	for _, separator := range []string{",", "\t", ";"} {
		if bytes.Contains(sample, []byte(separator)) {
			return separator
		}
	}
	return " "
}

// startsWithBlockHead reports whether the first line is short enough to be a head. It rules out most tables cheaply.
func startsWithBlockHead(text *bufio.Reader) bool {
	start, _ := text.Peek(text.Buffered()) // cannot fail: the bytes are in the buffer
	line, _, _ := bytes.Cut(bytes.TrimSpace(start), []byte("\n"))
	return len(splitValues(string(line), listSeparatorOf(line))) <= maxHeadWidth
}

// detectBlocks returns the layout of a text from its first complete lines, or nil if the text does not consist of blocks. It
// tolerates invalid blocks, so that reading can report them by line.
func detectBlocks(sample []byte) *blockLayout {
	const sampleLines = 240
	layout := &blockLayout{separator: listSeparatorOf(sample)}
	var lines []valueLine
	for in := newLineReader(bytes.NewReader(sample), layout.separator); len(lines) < sampleLines; {
		line, err := in.next()
		if err != nil {
			break
		}
		lines = append(lines, line)
	}
	var blocks [][]valueLine
	best := 0
	for _, shape := range blockShapes() {
		if found, score := shape.match(lines); score > best {
			layout.blockShape, blocks, best = shape, found, score
		}
	}
	if best == 0 {
		return nil
	}
	layout.interpretHeads(blocks)
	twoColumns := !slices.ContainsFunc(lines, func(l valueLine) bool { return len(l.values) != maxHeadWidth })
	if twoColumns && (layout.countField < 0 || len(blocks)*layout.lines != len(lines) || !layout.isCount(blocks, layout.countField)) {
		return nil // a table, unless the heads confirm that every student has two answers
	}
	layout.timed = layout.timeLine > 0 && !value.Missing(blocks[0][layout.timeLine].values[0])
	digest := sha256.New()
	hashLines(digest, lines)
	layout.digest = digest.Sum(nil)
	return layout
}

// match returns the blocks of the sample that have a head and a line of answers. The score grows with the number of lines
// that the shape explains, and is 0 if the text may be something else.
func (s blockShape) match(lines []valueLine) (blocks [][]valueLine, score int) {
	consistent := 0
	for block := range slices.Chunk(lines, s.lines) {
		if len(block) < s.lines || len(block[0].values) != len(lines[0].values) || len(block[0].values) > maxHeadWidth || !areAnswers(block[s.answerLine].values) {
			continue
		}
		blocks = append(blocks, block)
		count := len(block[s.answerLine].values)
		if !slices.ContainsFunc(block[1:], func(l valueLine) bool { return len(l.values) != count && !isAbsent(l.values) }) {
			consistent++
		}
	}
	if len(blocks) == 0 {
		return nil, 0
	}
	// A title above a table can resemble one block. Then the second line has column names, or another row follows the block.
	headFollows := len(lines) == s.lines || len(lines[s.lines].values) <= maxHeadWidth
	numeric := isAbsent(lines[1].values) || isNumber(lines[1].values[0])
	if beginsWell := blocks[0][0].number == lines[0].number && numeric && headFollows; !beginsWell && (consistent < 2 || 2*consistent < len(lines)/s.lines) {
		return nil, 0
	}
	return blocks, s.lines * (len(blocks) + consistent)
}

// areAnswers reports whether all values say correct or incorrect, or are padding.
func areAnswers(values []string) bool {
	return !slices.ContainsFunc(values, func(v string) bool {
		_, known := value.Answer(v)
		return !known && v != padding
	})
}

// interpretHeads decides which value of a head is the count, and which is the student ID. DKT writes the count, pyKT writes
// "id,count", and AKT writes "index,id".
func (l *blockLayout) interpretHeads(blocks [][]valueLine) {
	l.headWidth = len(blocks[0][0].values)
	last := l.headWidth - 1
	switch {
	case l.isCount(blocks, last):
		l.countField, l.idField = last, last-1
	case l.isCount(blocks, 0):
		l.countField, l.idField = 0, last
	case l.isID(blocks, last):
		l.countField, l.idField = -1, last
	default: // the counts are wrong, which reading reports
		l.countField, l.idField = last, last-1
	}
}

// isCount reports whether a value of the head equals the number of answers in at least half of the blocks.
func (l *blockLayout) isCount(blocks [][]valueLine, field int) bool {
	equal := 0
	for _, block := range blocks {
		count, err := strconv.Atoi(block[0].values[field])
		if err == nil && (count == len(block[l.answerLine].values) || count == len(block[l.skillLine].values) && count > 1) {
			equal++
		}
	}
	return 2*equal >= len(blocks)
}

// isID reports whether a value of the head identifies students: it is not a number, or it differs between most blocks.
func (l *blockLayout) isID(blocks [][]valueLine, field int) bool {
	distinct := map[string]bool{}
	for _, block := range blocks {
		distinct[block[0].values[field]] = true
	}
	if !isNumber(blocks[0][0].values[field]) {
		return true
	}
	return l.lines != pyKTLines && 2*len(distinct) > len(blocks) && len(blocks)+field > 1 // one lone number is a count
}
