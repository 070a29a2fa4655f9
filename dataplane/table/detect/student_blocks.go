package detect

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"slices"
	"strconv"

	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// blockShape describes the block of lines that holds one student's answers. Line 0, the head, has the number of
// answers, an ID, or both. Every other line lists one value per answer. The fields such as ItemLine are line indexes,
// and are 0 if the block has no such line.
type blockShape struct {
	Lines                                                  int
	ItemLine, SkillLine, AnswerLine, TimeLine, ElapsedLine int
}

// PyKTLines is the number of lines per student in pyKT's data.txt.
const PyKTLines = 6

const maxHeadWidth = 2 // maximum number of values in a head

// blockShapes returns the layouts of DKT and DKVMN, of AKT, and of pyKT's data.txt.
func blockShapes() []blockShape {
	return []blockShape{
		{Lines: 3, SkillLine: 1, AnswerLine: 2},
		{Lines: 4, ItemLine: 1, SkillLine: 2, AnswerLine: 3},
		{Lines: PyKTLines, ItemLine: 1, SkillLine: 2, AnswerLine: 3, TimeLine: 4, ElapsedLine: 5},
	}
}

// BlockLayout describes a file with one block of lines per student, as used by knowledge-tracing research code.
type BlockLayout struct {
	blockShape

	Separator           string
	HeadWidth           int
	CountField, IdField int    // positions of the answer count and the student ID in the head; -1 if absent
	Timed               bool   // the blocks have a line of timestamps, and it is not a placeholder
	Digest              []byte // hash of the first lines; distinguishes files that begin with the same student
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

// StartsWithBlockHead reports whether the first line has few enough values to begin a student's block. It rules out
// most tables cheaply.
func StartsWithBlockHead(text *bufio.Reader) bool {
	start, _ := text.Peek(text.Buffered()) // cannot fail because the bytes are buffered
	line, _, _ := bytes.Cut(bytes.TrimSpace(start), []byte("\n"))
	return len(splitValues(string(line), listSeparatorOf(line))) <= maxHeadWidth
}

// Blocks returns the layout of a text from its first complete lines, or nil if the text does not consist of blocks. It
// tolerates invalid blocks, so that reading can report them by line.
func Blocks(sample []byte) *BlockLayout {
	const sampleLines = 240
	layout := &BlockLayout{Separator: listSeparatorOf(sample)}
	var lines []ValueLine
	for in := NewLineReader(bytes.NewReader(sample), layout.Separator); len(lines) < sampleLines; {
		line, err := in.Next()
		if err != nil {
			break
		}
		lines = append(lines, line)
	}
	var blocks [][]ValueLine
	best := 0
	for _, shape := range blockShapes() {
		if found, score := shape.match(lines); score > best {
			layout.blockShape = shape
			blocks = found
			best = score
		}
	}
	if best == 0 {
		return nil
	}
	layout.interpretHeads(blocks)
	twoColumns := !slices.ContainsFunc(lines, func(l ValueLine) bool { return len(l.Values) != maxHeadWidth })
	if twoColumns && (layout.CountField < 0 || len(blocks)*layout.Lines != len(lines) || !layout.isCount(blocks, layout.CountField)) {
		return nil // probably a table with two columns, because the first lines of the blocks do not hold matching answer counts
	}
	layout.Timed = layout.TimeLine > 0 && !value.Missing(blocks[0][layout.TimeLine].Values[0])
	digest := sha256.New()
	HashLines(digest, lines)
	layout.Digest = digest.Sum(nil)
	return layout
}

// match returns the blocks in the sample that have a head and a line of answers. The score grows with the number of
// lines that fit the shape. It is 0 if the evidence for this shape is too weak.
func (s blockShape) match(lines []ValueLine) (blocks [][]ValueLine, score int) {
	consistent := 0
	for block := range slices.Chunk(lines, s.Lines) {
		if len(block) < s.Lines || len(block[0].Values) != len(lines[0].Values) || len(block[0].Values) > maxHeadWidth || !areAnswers(block[s.AnswerLine].Values) {
			continue
		}
		blocks = append(blocks, block)
		count := len(block[s.AnswerLine].Values)
		if !slices.ContainsFunc(block[1:], func(l ValueLine) bool { return len(l.Values) != count && !IsAbsent(l.Values) }) {
			consistent++
		}
	}
	if len(blocks) == 0 {
		return nil, 0
	}
	// A table with a title line can resemble a block. Rule that out: a table's second line has column names, not
	// numbers, or the line after the block has too many values to begin another block.
	headFollows := len(lines) == s.Lines || len(lines[s.Lines].Values) <= maxHeadWidth
	numeric := IsAbsent(lines[1].Values) || literal.IsNumber(lines[1].Values[0])
	if beginsWell := blocks[0][0].Number == lines[0].Number && numeric && headFollows; !beginsWell && (consistent < 2 || 2*consistent < len(lines)/s.Lines) {
		return nil, 0
	}
	return blocks, s.Lines * (len(blocks) + consistent)
}

// areAnswers reports whether all values say correct or incorrect, or are padding.
func areAnswers(values []string) bool {
	return !slices.ContainsFunc(values, func(v string) bool {
		_, known := value.Answer(v)
		return !known && v != schema.Padding
	})
}

// interpretHeads decides which value of a head is the count, and which is the student ID. DKT writes the count, pyKT writes
// "id,count", and AKT writes "index,id".
func (l *BlockLayout) interpretHeads(blocks [][]ValueLine) {
	l.HeadWidth = len(blocks[0][0].Values)
	last := l.HeadWidth - 1
	switch {
	case l.isCount(blocks, last):
		l.CountField = last
		l.IdField = last - 1
	case l.isCount(blocks, 0):
		l.CountField = 0
		l.IdField = last
	case l.isID(blocks, last):
		l.CountField = -1
		l.IdField = last
	default: // the counts are wrong; the reader reports this
		l.CountField = last
		l.IdField = last - 1
	}
}

// isCount reports whether the head's value at index field equals the number of answers in at least half of the blocks.
func (l *BlockLayout) isCount(blocks [][]ValueLine, field int) bool {
	equal := 0
	for _, block := range blocks {
		count, err := strconv.Atoi(block[0].Values[field])
		if err == nil && (count == len(block[l.AnswerLine].Values) || (count == len(block[l.SkillLine].Values) && count > 1)) {
			equal++
		}
	}
	return 2*equal >= len(blocks)
}

// isID reports whether the head's value at index field identifies students: it is not a number, or it differs between
// most blocks.
func (l *BlockLayout) isID(blocks [][]ValueLine, field int) bool {
	distinct := map[string]bool{}
	for _, block := range blocks {
		distinct[block[0].Values[field]] = true
	}
	if !literal.IsNumber(blocks[0][0].Values[field]) {
		return true
	}
	return l.Lines != PyKTLines && 2*len(distinct) > len(blocks) && len(blocks)+field > 1 // with a single block whose head is a single number, assume that the number is a count
}
