package packed

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// columnSet has a bit for each column, in the order in which a record stores the columns.
type columnSet uint16

const (
	skillColumn columnSet = 1 << iota
	correctColumn
	againColumn
	togetherColumn
	levelColumn
	paceColumn
	itemColumn
	answeredColumn
	askedColumn // stored as the difference from answeredColumn, if there is one
	elapsedColumn
	firstTryColumn
)

const (
	// maxShiftedWidth is the largest width of a value that one 64-bit load can read at any bit offset. Wider values take 64 bits.
	maxShiftedWidth = 56
	// padding follows the last record of a block, so that a load never passes the block's end.
	padding = 8
)

type integer interface{ uint8 | int32 | int64 }

// appendColumn appends the minimum of the values, their width in bits, and each value's distance from the minimum.
func appendColumn[T integer](out []byte, values []T) []byte {
	low, high := rangeOf(values)
	width := uint(bits.Len64(uint64(high - low)))
	if width > maxShiftedWidth {
		width = 64
	}
	out = binary.AppendUvarint(out, uint64(low<<1^low>>63))
	out = append(out, byte(width))
	if width == 0 {
		return out
	}
	end := len(out) + columnBytes(len(values), width)
	var word uint64
	var used uint
	for _, v := range values {
		distance := uint64(int64(v) - low)
		word |= distance << used
		used += width
		if used >= 64 {
			out = binary.LittleEndian.AppendUint64(out, word)
			used -= 64
			word = distance >> (width - used)
		}
	}
	return binary.LittleEndian.AppendUint64(out, word)[:end]
}

// rangeOf returns the minimum and the maximum, or zeros if there are no values.
func rangeOf[T integer](values []T) (low, high int64) {
	if len(values) == 0 {
		return 0, 0
	}
	low, high = math.MaxInt64, math.MinInt64
	for _, v := range values {
		low = min(low, int64(v))
		high = max(high, int64(v))
	}
	return low, high
}

func columnBytes(rows int, width uint) int { return (rows*int(width) + 7) / 8 }

// decoder reads the fields of a record. It checks nothing, because only a Builder in the same process writes records.
type decoder struct{ data string }

// number reads an unsigned varint.
func (d *decoder) number() (n uint64) {
	for shift := uint(0); ; shift += 7 {
		b := d.data[0]
		d.data = d.data[1:]
		n |= uint64(b&0x7f) << shift
		if b < 0x80 {
			return n
		}
	}
}

// text reads a string that follows its length.
func (d *decoder) text() string {
	size := d.number()
	text := d.data[:size]
	d.data = d.data[size:]
	return text
}

// rowReader reads the rows [from, to) of a record's columns.
type rowReader struct {
	decoder
	stored, hidden columnSet
	rows, from, to int
}

// readColumn reads the next column into the memory of buffer. It returns nil if the record lacks the column.
func readColumn[T integer](r *rowReader, column columnSet, buffer []T) []T {
	if r.stored&column == 0 {
		return nil
	}
	zigzag := r.number()
	low := int64(zigzag>>1) ^ -int64(zigzag&1)
	width := uint(r.number())
	data := r.data
	r.data = data[columnBytes(r.rows, width):]
	if r.hidden&column != 0 {
		return nil
	}
	count := r.to - r.from
	if buffer == nil || cap(buffer) < count {
		buffer = make([]T, count)
	}
	values := buffer[:count]
	unpackValues(values, data, uint(r.from)*width, width, low)
	return values
}

// unpackValues sets the values to low plus the consecutive numbers of the given width that begin at a bit of data.
func unpackValues[T integer](values []T, data string, bit, width uint, low int64) {
	if width == 0 && low == 0 {
		clear(values)
		return
	}
	mask := uint64(1)<<width - 1
	base := T(low)
	if 3*width <= maxShiftedWidth { // skills, items and flags: one load has three values
		shift := width & 63 // tells the compiler that a shift cannot exceed the word
		for len(values) >= 3 {
			word := loadUint64(data, bit/8) >> (bit % 8)
			values[0] = base + T(word&mask)
			word >>= shift
			values[1] = base + T(word&mask)
			word >>= shift
			values[2] = base + T(word&mask)
			values = values[3:]
			bit += 3 * width
		}
	}
	for k := range values {
		values[k] = base + T(loadUint64(data, bit/8)>>(bit%8)&mask)
		bit += width
	}
}

// loadUint64 returns the 8 bytes of data at an offset as a little-endian number. It compiles to a bounds check and one load.
func loadUint64(data string, offset uint) uint64 {
	s := data[offset : offset+8]
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}
