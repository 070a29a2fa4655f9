package parquet

import (
	"encoding/binary"
	"fmt"
	"math/bits"
)

// Runs decodes Parquet's RLE/bit-packing hybrid for values of one width, from 0 to 32 bits.
type Runs struct {
	data  []byte
	width int
	left  int    // number of values left in the current run
	value uint32 // the repeated value, if bits is nil
	bits  []byte // the packed values, lowest bit first
	at    int    // bit offset of the next value in r.bits
}

// NewRuns returns a decoder of data.
func NewRuns(data []byte, width int) *Runs { return &Runs{data: data, width: width} }

// packedRuns decodes bit-packed values that have no header.
func packedRuns(data []byte, width int) *Runs {
	return &Runs{width: width, bits: data, left: len(data) * 8 / width}
}

// levelWidth returns the number of bits needed for levels up to maxLevel.
func levelWidth(maxLevel uint32) int { return bits.Len32(maxLevel) }

// cutLengthPrefixed splits data into a leading length-prefixed part and the rest.
func cutLengthPrefixed(data []byte) (part, rest []byte, err error) {
	if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
		return nil, nil, fmt.Errorf("%w: an encoded section extends beyond the end of its page", errCorrupt)
	}
	end := 4 + int(binary.LittleEndian.Uint32(data))
	return data[4:end], data[end:], nil
}

// Read fills out with the next values.
func (r *Runs) Read(out []uint32) error {
	for len(out) > 0 {
		if r.left == 0 {
			if err := r.next(); err != nil {
				return err
			}
		}
		n := min(len(out), r.left)
		if r.bits != nil {
			r.at = unpackBits(out[:n], r.bits, r.at, r.width)
		} else {
			for k := range out[:n] {
				out[k] = r.value
			}
		}
		r.left -= n
		out = out[n:]
	}
	return nil
}

// next starts the next run.
func (r *Runs) next() error {
	header, size := binary.Uvarint(r.data)
	if size <= 0 || header>>1 > 1<<31 {
		return errShortPage
	}
	r.data = r.data[size:]
	n := int(header >> 1)
	if header&1 == 1 {
		// The last group may lack the padding after its last value.
		size = min(n*r.width, len(r.data))
		r.bits = r.data[:size]
		r.data = r.data[size:]
		r.at = 0
		r.left = n * 8
		if r.width > 0 {
			r.left = min(r.left, size*8/r.width)
		}
		return nil
	}
	size = (r.width + 7) / 8
	if size > len(r.data) {
		return errShortPage
	}
	r.value = 0
	r.bits = nil
	r.left = n
	for k := range size {
		r.value |= uint32(r.data[k]) << (8 * k)
	}
	r.data = r.data[size:]
	return nil
}

var errShortPage = fmt.Errorf("%w: a page holds fewer values than its header declares", errCorrupt)

// unpackBits fills out with values of width bits, where width is at most 32. It starts at bit offset at in data, which
// must contain all the values. It returns the bit offset after the last value.
func unpackBits(out []uint32, data []byte, at, width int) int {
	mask := uint64(1)<<width - 1
	for k := range out {
		out[k] = uint32(loadWord(data, at>>3) >> (at & 7) & mask)
		at += width
	}
	return at
}

// loadWord returns the 8 bytes at data[from:] as a little-endian number. Bytes beyond the end of data are zero.
func loadWord(data []byte, from int) uint64 {
	if from+8 <= len(data) {
		return binary.LittleEndian.Uint64(data[from:])
	}
	var last [8]byte
	if from < len(data) {
		copy(last[:], data[from:])
	}
	return binary.LittleEndian.Uint64(last[:])
}

// indexed decodes values that are indexes into a list of strings, such as a dictionary.
type indexed struct {
	texts  []string
	runs   *Runs
	number []uint32 // buffer for the indexes
}

func newIndexed(texts []string, data []byte, width int) (*indexed, error) {
	if width > 32 {
		return nil, fmt.Errorf("%w: dictionary indices of %d bits are too wide", errCorrupt, width)
	}
	return &indexed{texts, NewRuns(data, width), nil}, nil
}

func (x *indexed) read(texts []string) error {
	if len(x.number) < len(texts) {
		x.number = make([]uint32, len(texts))
	}
	number := x.number[:len(texts)]
	if err := x.runs.Read(number); err != nil {
		return err
	}
	for k, n := range number {
		if int(n) >= len(x.texts) {
			return fmt.Errorf("%w: index %d is out of range for a dictionary of %d values", errCorrupt, n, len(x.texts))
		}
		texts[k] = x.texts[n]
	}
	return nil
}
