package csv

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

// Most rows are plain: they are one line with several fields and no quotes. The Reader finds the delimiters of all
// buffered plain rows in one pass, which is several times faster than scanning each row.

// blockBytes is the number of bytes that are searched at once. The Reader's buffer has that much spare capacity.
const blockBytes = 64

// PlainRows is consecutive plain rows with the same number of fields. It is valid until the Reader reads beyond them.
type PlainRows struct {
	Width int // number of fields in each row

	n      int
	text   []byte
	bounds []int32 // counting through all rows, field k is text[bounds[k]+1 : bounds[k+1]], with any carriage return
}

// Len returns the number of rows.
func (p *PlainRows) Len() int { return p.n }

// Field returns a field of a row. The caller must not append to it.
func (p *PlainRows) Field(row, column int) []byte {
	k := row*p.Width + column
	from, to := p.bounds[k]+1, p.bounds[k+1]
	if column == p.Width-1 && to > from && p.text[to-1] == '\r' {
		to--
	}
	return p.text[from:to]
}

// AppendFields appends the fields of a row to a slice.
func (p *PlainRows) AppendFields(to [][]byte, row int) [][]byte {
	for column := range p.Width {
		to = append(to, slices.Clip(p.Field(row, column)))
	}
	return to
}

// AppendCells copies some columns of n rows, row by row, to the end of text. It appends the end of each copy to ends.
func (p *PlainRows) AppendCells(text []byte, ends []uint32, from, n int, columns []int) ([]byte, []uint32) {
	const short = 16 // copying this many bytes takes two instructions, where copy calls a function
	bounds := p.bounds[from*p.Width:][:n*p.Width+1]
	at := len(text)
	next := len(ends)
	ends = slices.Grow(ends, n*len(columns))[:next+n*len(columns)]
	source := p.text[:cap(p.text)]
	last := p.Width - 1
	for text = text[:cap(text)]; len(bounds) > 1; bounds = bounds[p.Width:] {
		for _, column := range columns {
			start, end := int(bounds[column])+1, int(bounds[column+1])
			if column == last && end > start && source[end-1] == '\r' {
				end--
			}
			if end-start <= short && at+short <= len(text) {
				*(*[short]byte)(text[at : at+short]) = [short]byte(source[start : start+short])
			} else {
				text = append(text[:at], source[start:end]...)
				text = text[:cap(text)]
			}
			at += end - start
			ends[next] = uint32(at)
			next++
		}
	}
	return text[:at], ends
}

// lineIndex has the delimiters of consecutive lines without quotes.
type lineIndex struct {
	text       []byte  // the Reader's buffer, from the start of the first line
	delimiters []int32 // −1, followed by the offset of each separator and line end
	ends       []int32 // 0, followed by the index in delimiters of each line end
	done       int     // number of lines that have been read
}

// left returns the number of lines that have not been read.
func (x *lineIndex) left() int { return max(len(x.ends)-1-x.done, 0) }

// PeekPlain returns up to limit of the next rows, without consuming them. It returns no rows if the next row is not
// plain or not buffered. The caller must then call Next.
func (r *Reader) PeekPlain(limit int) PlainRows {
	x := &r.lines
	if x.left() == 0 && !x.build(r.buf, r.Dialect) {
		return PlainRows{}
	}
	ends := x.ends[x.done:][:1+min(x.left(), limit)]
	n := 0
	width := ends[1] - ends[0]
	for width > 1 && n+1 < len(ends) && ends[n+1]-ends[n] == width && int(x.delimiters[ends[n+1]]-x.delimiters[ends[n]]) <= r.maxRowBytes {
		n++
	}
	return PlainRows{int(width), n, x.text, x.delimiters[ends[0] : ends[n]+1]}
}

// SkipPlain consumes the next n > 0 of the rows that PeekPlain returned.
func (r *Reader) SkipPlain(n int) {
	x := &r.lines
	x.done += n
	r.buf = x.text[x.delimiters[x.ends[x.done]]+1:]
	r.row += int64(n)
	r.width = int(x.ends[x.done] - x.ends[x.done-1])
}

// build indexes the complete lines before the first quote in text, and reports whether there are any.
func (x *lineIndex) build(text []byte, d Dialect) bool {
	size := bytes.IndexByte(text, '"')
	if size < 0 {
		size = len(text)
	}
	size = bytes.LastIndexByte(text[:size], d.LineEnd) + 1
	delimiters := append(x.delimiters[:0], -1)
	ends := append(x.ends[:0], 0)
	for at := 0; at < size; at += blockBytes {
		block := (*[blockBytes]byte)(text[at : at+blockBytes])
		found := positionsOf(d.Separator, d.LineEnd, block) & (1<<min(size-at, blockBytes) - 1)
		n := len(delimiters)
		lines := len(ends)
		delimiters = slices.Grow(delimiters, blockBytes)[:n+blockBytes]
		ends = slices.Grow(ends, blockBytes)[:lines+blockBytes]
		for ; found != 0; found &= found - 1 {
			k := bits.TrailingZeros64(found) % blockBytes
			delimiters[n] = int32(at + k)
			ends[lines] = int32(n)
			n++
			lines += int((uint32(block[k]^d.LineEnd) - 1) >> 31) // adds 1 at a line end, without a branch
		}
		delimiters = delimiters[:n]
		ends = ends[:lines]
	}
	*x = lineIndex{text: text, delimiters: delimiters, ends: ends}
	return size > 0
}

// positionsOf returns a mask in which bit k is set if block[k] is a or b. It examines eight bytes at a time.
func positionsOf(a, b byte, block *[blockBytes]byte) (found uint64) {
	const ones, low = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	const gather = 0x0002040810204081 // multiplying by this moves the highest bit of byte k to bit 56+k
	as := ones * uint64(a)
	bs := ones * uint64(b)
	for at := 0; at < blockBytes; at += 8 {
		word := binary.LittleEndian.Uint64(block[at : at+8])
		x, y := word^as, word^bs
		zeros := ^((x&low+low|x)&(y&low+low|y) | low) // 0x80 in each byte that is 0 in x or in y
		found = found>>8 | zeros*gather&(0xff<<56)
	}
	return found
}
