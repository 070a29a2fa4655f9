package attempts

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"

	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/textblock"
)

// chunkLength is the number of entries in a full chunk.
//
// A chunk holds consecutive index entries of one student. Its header has the first entry's position in the student's
// history, and the progress struct for the entries before it. Each entry consists of a flags byte, Seq and Time as
// deltas from the previous entry, and the optional numbers and texts that the flags indicate. Numbers are varints.
//
// A text is packed (see packText) and prefix-compressed against the same field of the previous entry. It is stored as
// the length of the shared prefix, the length of the suffix, and the suffix.
const chunkLength = 32

// The text fields of an entry. The ID is always stored. Any other field k is stored only if bit k of the flags is set,
// and otherwise has the same value as in the previous entry.
const (
	textSkill = iota // the wire.SkillList instead, if the entry has markSkillList
	textItem
	textTogether
	textModel
	textCourse
	textID
	textCount
)

// The remaining flags of an entry.
const (
	flagCorrect = 1 << (textID + iota)
	flagCorrects
	flagElapsed
)

// marksFollow takes the place of the Seq delta, which is never 0, if an entry's marks differ from the previous entry's.
// The marks and the delta follow it.
const marksFollow = 0

// The prefix length and the suffix length of a text share one byte if both are below these limits. Otherwise they are
// stored as two varints after the marker byte longLengths.
const (
	shortPrefixLimit = 14
	shortSuffixLimit = 18
	longLengths      = 255
)

// errCorruptIndex means that the index has an invalid value, although its pages match their checksums.
var errCorruptIndex = fmt.Errorf("%w: a value in the attempt index cannot be decoded", boltsum.ErrCorrupt)

// chunkCursor decodes a chunk entry by entry. A cursor at the end of a chunk can also append to the chunk.
type chunkCursor struct {
	rest    []byte
	corrupt bool
	first   uint64              // position of the chunk's first entry
	end     uint64              // position after the current entry
	current entry               // the current entry; only the method entry updates its texts
	texts   [textCount][]byte   // packed texts of the current entry
	space   [textCount][40]byte // initial storage for texts, which avoids allocations
	changed uint8               // bit k is set if texts[k] is newer than the field of current
	strings textblock.Allocator // holds the texts of current
	packed  []byte              // scratch buffer for appendAttempt
}

// appendChunkHeader appends a chunk header. position is the index of the chunk's first entry in the student's history,
// and p summarizes the entries before it.
func appendChunkHeader(to []byte, position uint64, p progress) []byte {
	for _, n := range [...]uint64{position, p.Disorder, uint64(p.Newest), p.Corrections} {
		to = binary.AppendUvarint(to, n)
	}
	return to
}

// open places the cursor before the first entry of a chunk.
func (c *chunkCursor) open(chunk []byte) {
	c.rest = chunk
	c.corrupt = false
	c.first = c.number()
	c.end = c.first

	var before progress
	before.Disorder = c.number()
	before.Newest = int64(c.number())
	before.Corrections = c.number()
	c.current = entry{progress: before}
	c.current.Time = before.Newest // the first entry's time is a delta from this value
	for field := range c.texts {
		c.texts[field] = c.space[field][:0]
	}
}

// number decodes an unsigned varint. If that fails, it marks the chunk as corrupt and returns 0.
func (c *chunkCursor) number() uint64 {
	n, size := binary.Uvarint(c.rest)
	if size <= 0 {
		c.rest = nil
		c.corrupt = true
		return 0
	}
	c.rest = c.rest[size:]
	return n
}

// next decodes the next entry. It returns false at the end of the chunk, and if the chunk is corrupt.
func (c *chunkCursor) next() bool {
	if len(c.rest) == 0 {
		return false
	}
	flags := c.rest[0]
	c.rest = c.rest[1:]

	e := &c.current
	seqDelta := c.number()
	if seqDelta == marksFollow {
		e.setMarks(marks(c.number()))
		seqDelta = c.number()
	}
	e.Seq += seqDelta
	e.Time += decodeZigzag(c.number())

	e.Correct = flags&flagCorrect != 0
	e.Corrects = 0
	e.Elapsed = 0
	if flags&flagCorrects != 0 {
		e.Corrects = c.number()
	}
	if flags&flagElapsed != 0 {
		e.Elapsed = int64(c.number())
	}
	for field := range c.texts {
		if field == textID || flags&(1<<field) != 0 {
			c.readText(field)
		}
	}

	e.progress = e.after(e)
	c.end++
	return !c.corrupt
}

// decodeZigzag reverses the zigzag encoding that binary.AppendVarint applies to a signed number.
func decodeZigzag(n uint64) int64 { return int64(n>>1) ^ -int64(n&1) }

// readText decodes a prefix-compressed text into c.texts[field], which holds the previous entry's text.
func (c *chunkCursor) readText(field int) {
	if len(c.rest) == 0 {
		c.corrupt = true
		return
	}
	lengths := uint64(c.rest[0])
	c.rest = c.rest[1:]

	// The byte holds both lengths (see appendText), unless it is the marker longLengths.
	prefixLength := lengths / shortSuffixLimit
	suffixLength := lengths % shortSuffixLimit
	if lengths == longLengths {
		prefixLength = c.number()
		suffixLength = c.number()
	}
	if prefixLength > uint64(len(c.texts[field])) || suffixLength > uint64(len(c.rest)) {
		c.rest = nil
		c.corrupt = true
		return
	}

	c.texts[field] = append(c.texts[field][:prefixLength], c.rest[:suffixLength]...)
	c.rest = c.rest[suffixLength:]
	c.changed |= 1 << field
}

// findLast moves the cursor to the end of the chunk. It returns the Seq of the last entry on the way that has the given
// packed ID and course, or 0 if there is none.
func (c *chunkCursor) findLast(id, course []byte) (seq uint64, err error) {
	for c.next() {
		if bytes.Equal(c.texts[textID], id) && bytes.Equal(c.texts[textCourse], course) {
			seq = c.current.Seq
		}
	}
	return seq, c.err()
}

// skipToEnd moves the cursor to the last entry of the chunk.
func (c *chunkCursor) skipToEnd() error {
	for c.next() { //nolint:revive // next does the work
	}
	return c.err()
}

func (c *chunkCursor) err() error {
	if c.corrupt {
		return errCorruptIndex
	}
	return nil
}

// entry returns the current entry with its texts. It is valid until the cursor moves.
func (c *chunkCursor) entry() *entry {
	e := &c.current
	skills := e.skillText()
	for field, text := range [...]*string{&skills, &e.Item, &e.Together, &e.model, &e.course, &e.ID} {
		if c.changed&(1<<field) != 0 {
			*text = c.unpack(c.texts[field])
		}
	}
	c.changed = 0
	e.setSkillText(skills)
	return e
}

// unpack returns the text of a packed field.
func (c *chunkCursor) unpack(packed []byte) string {
	var space [64]byte
	return c.strings.FromBytes(appendUnpacked(space[:0], packed))
}

// skillText returns the value of the field textSkill.
func (e *entry) skillText() string { return cmp.Or(string(e.Skills), e.Skill) }

// setSkillText is the inverse of skillText. e.marks must be set.
func (e *entry) setSkillText(text string) {
	if e.marks&markSkillList == 0 {
		e.Skills = ""
		e.Skill = text
	} else if text != string(e.Skills) {
		e.Skills = wire.SkillList(text)
		e.Skill = e.Skills.Combined()
	}
}

// appendAttempt appends an attempt to a chunk. The cursor must be at the end of the chunk, and moves to the new entry.
func (c *chunkCursor) appendAttempt(chunk []byte, a *wire.Attempt) []byte {
	e := entryOf(a, progress{})
	start := len(chunk)
	chunk = append(chunk, 0) // placeholder for the flags
	if e.marks != c.current.marks {
		chunk = append(chunk, marksFollow)
		chunk = binary.AppendUvarint(chunk, uint64(e.marks))
	}
	chunk = binary.AppendUvarint(chunk, e.Seq-c.current.Seq)
	chunk = binary.AppendVarint(chunk, e.Time-c.current.Time)

	flags := byte(0)
	if e.Correct {
		flags |= flagCorrect
	}
	if e.Corrects != 0 {
		flags |= flagCorrects
		chunk = binary.AppendUvarint(chunk, e.Corrects)
	}
	if e.Elapsed != 0 {
		flags |= flagElapsed
		chunk = binary.AppendUvarint(chunk, uint64(e.Elapsed))
	}
	for field, text := range [textCount]string{e.skillText(), e.Item, e.Together, e.model, e.course, a.ID} {
		c.packed = packText(c.packed[:0], text)
		if field != textID {
			if bytes.Equal(c.packed, c.texts[field]) {
				continue
			}
			flags |= 1 << field
		}
		chunk = appendText(chunk, c.packed, c.texts[field])
	}
	chunk[start] = flags

	// Move the cursor to the new entry by decoding it.
	c.rest = chunk[start:]
	c.next()
	return chunk
}

// appendText appends a packed text, prefix-compressed against the previous text.
func appendText(chunk, text, previous []byte) []byte {
	shared := 0
	for shared < len(text) && shared < len(previous) && text[shared] == previous[shared] {
		shared++
	}
	rest := text[shared:]
	if shared < shortPrefixLimit && len(rest) < shortSuffixLimit {
		chunk = append(chunk, byte(shared*shortSuffixLimit+len(rest)))
	} else {
		chunk = append(chunk, longLengths)
		chunk = binary.AppendUvarint(chunk, uint64(shared))
		chunk = binary.AppendUvarint(chunk, uint64(len(rest)))
	}
	return append(chunk, rest...)
}
