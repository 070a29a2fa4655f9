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

// listSeparatorOf returns the separator between the values of a text. It prefers a comma, then a tab, then a semicolon,
// and returns a space if none of them occurs.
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
	layout := &BlockLayout{Separator: listSeparatorOf(sample)}
	lines := firstLines(sample, layout.Separator)
	var blocks [][]ValueLine
	bestScore := 0
	for _, shape := range blockShapes() {
		if found, score := shape.match(lines); score > bestScore {
			layout.blockShape = shape
			blocks = found
			bestScore = score
		}
	}
	if bestScore == 0 {
		return nil
	}

	layout.interpretHeads(blocks)
	if layout.isTwoColumnTable(lines, blocks) {
		return nil
	}
	layout.Timed = layout.TimeLine > 0 && !value.Missing(blocks[0][layout.TimeLine].Values[0])
	digest := sha256.New()
	HashLines(digest, lines)
	layout.Digest = digest.Sum(nil)
	return layout
}

// firstLines returns the first lines of a sample that have a value.
func firstLines(sample []byte, separator string) (lines []ValueLine) {
	const maxLines = 240
	in := NewLineReader(bytes.NewReader(sample), separator)
	for len(lines) < maxLines {
		line, err := in.Next()
		if err != nil {
			break
		}
		lines = append(lines, line)
	}
	return lines
}

// isTwoColumnTable reports whether lines that resemble blocks are probably an ordinary table: every line has two values,
// and the heads do not hold matching answer counts.
func (l *BlockLayout) isTwoColumnTable(lines []ValueLine, blocks [][]ValueLine) bool {
	for _, line := range lines {
		if len(line.Values) != maxHeadWidth {
			return false
		}
	}
	allInBlocks := len(blocks)*l.Lines == len(lines)
	hasCounts := l.CountField >= 0 && l.isCount(blocks, l.CountField)
	return !allInBlocks || !hasCounts
}

// match returns the blocks in the sample that have a head and a line of answers. The score grows with the number of
// lines that fit the shape. It is 0 if the evidence for this shape is too weak.
func (s blockShape) match(lines []ValueLine) (blocks [][]ValueLine, score int) {
	consistent := 0 // blocks in which every line has one value per answer
	for block := range slices.Chunk(lines, s.Lines) {
		headWidth := len(block[0].Values)
		hasHead := headWidth == len(lines[0].Values) && headWidth <= maxHeadWidth
		if len(block) < s.Lines || !hasHead || !areAnswers(block[s.AnswerLine].Values) {
			continue
		}
		blocks = append(blocks, block)
		count := len(block[s.AnswerLine].Values)
		hasOtherLength := func(l ValueLine) bool { return len(l.Values) != count && !IsAbsent(l.Values) }
		if !slices.ContainsFunc(block[1:], hasOtherLength) {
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
	beginsWithBlock := blocks[0][0].Number == lines[0].Number && numeric && headFollows
	mostlyConsistent := consistent >= 2 && 2*consistent >= len(lines)/s.Lines
	if !beginsWithBlock && !mostlyConsistent {
		return nil, 0
	}
	return blocks, s.Lines * (len(blocks) + consistent)
}

// areAnswers reports whether all values say correct or incorrect, or are padding.
func areAnswers(values []string) bool {
	for _, v := range values {
		if _, known := value.Answer(v); !known && v != schema.Padding {
			return false
		}
	}
	return true
}

// interpretHeads decides which value of a head is the count, and which is the student ID. DKT writes the count, pyKT writes
// "id,count", and AKT writes "index,id".
func (l *BlockLayout) interpretHeads(blocks [][]ValueLine) {
	l.HeadWidth = len(blocks[0][0].Values)
	last := l.HeadWidth - 1
	switch {
	case l.isCount(blocks, last): // if the head has only the count, IdField becomes -1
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
// A value above 1 that equals the number of skills also matches.
func (l *BlockLayout) isCount(blocks [][]ValueLine, field int) bool {
	equal := 0
	for _, block := range blocks {
		count, err := strconv.Atoi(block[0].Values[field])
		if err != nil {
			continue
		}
		matchesAnswers := count == len(block[l.AnswerLine].Values)
		matchesSkills := count > 1 && count == len(block[l.SkillLine].Values) // the line of answers may be corrupt
		if matchesAnswers || matchesSkills {
			equal++
		}
	}
	return 2*equal >= len(blocks)
}

// isID reports whether the head's value at index field identifies students: it is not a number, or it differs between
// most blocks. A number in pyKT's layout, or the first value of the only block, is assumed to be a count.
func (l *BlockLayout) isID(blocks [][]ValueLine, field int) bool {
	if !literal.IsNumber(blocks[0][0].Values[field]) {
		return true
	}
	isOnlyNumber := len(blocks) == 1 && field == 0 // a single block whose head is a single number
	if l.Lines == PyKTLines || isOnlyNumber {
		return false // assume that the number is a count
	}
	distinct := map[string]bool{}
	for _, block := range blocks {
		distinct[block[0].Values[field]] = true
	}
	return 2*len(distinct) > len(blocks)
}
