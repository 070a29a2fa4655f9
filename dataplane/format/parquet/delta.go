package parquet

import (
	"encoding/binary"
	"fmt"
)

// deltas decodes DELTA_BINARY_PACKED, which stores each integer as the difference from the previous integer, in blocks
// of bit-packed miniblocks.
type deltas struct {
	data                      []byte
	miniblocks, miniblockSize int    // number of miniblocks in a block, and of values in a miniblock
	left                      uint64 // number of values left in the page
	value, minDelta           int64  // the last value, and the block's minimum difference
	widths                    []byte // bits per value in the remaining miniblocks of the block
	bits                      []byte // data of the current miniblock
	width, at, miniblockLeft  int    // for the current miniblock: bits per value, next bit offset, and values left
	first                     bool   // the first value, which is stored in the header, has not been returned yet
}

func newDeltas(data []byte) (*deltas, error) {
	d := &deltas{data: data, first: true}
	block := d.uvarint()
	minis := d.uvarint()
	d.left = d.uvarint()
	d.value = d.varint()
	if d.data == nil || minis == 0 || minis > 1<<10 || block == 0 || block > 1<<20 || block%(minis*8) != 0 {
		return nil, errDeltas
	}
	d.miniblocks = int(minis)
	d.miniblockSize = int(block / minis)
	return d, nil
}

var errDeltas = fmt.Errorf("%w: a delta-encoded page cannot be read", errCorrupt)

// uvarint reads a varint. If there is none, it sets data to nil.
func (d *deltas) uvarint() uint64 {
	v, size := binary.Uvarint(d.data)
	d.data = d.data[max(size, 0):]
	if size <= 0 {
		d.data = nil
	}
	return v
}

func (d *deltas) varint() int64 {
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// next returns the next value.
func (d *deltas) next() (int64, error) {
	if d.left == 0 {
		return 0, errDeltas
	}
	d.left--
	if d.first {
		d.first = false
		return d.value, nil
	}
	if d.miniblockLeft == 0 {
		if err := d.nextMiniblock(); err != nil {
			return 0, err
		}
	}
	v := loadWord(d.bits, d.at>>3) >> (d.at & 7)
	if over := d.at&7 + d.width - 64; over > 0 { // the value does not fit in the 8 bytes just loaded
		v |= loadWord(d.bits, d.at>>3+8) << (64 - d.at&7)
	}
	if d.width < 64 {
		v &= 1<<d.width - 1
	}
	d.at += d.width
	d.miniblockLeft--
	d.value += d.minDelta + int64(v)
	return d.value, nil
}

// nextMiniblock starts the next miniblock.
func (d *deltas) nextMiniblock() error {
	if len(d.widths) == 0 {
		d.minDelta = d.varint()
		if d.data == nil || len(d.data) < d.miniblocks {
			return errDeltas
		}
		d.widths = d.data[:d.miniblocks]
		d.data = d.data[d.miniblocks:]
	}
	d.width = int(d.widths[0])
	d.widths = d.widths[1:]
	// The last miniblock may lack the padding after its last value.
	size := min(d.width*d.miniblockSize/8, len(d.data))
	if d.width > 64 || uint64(size)*8 < min(uint64(d.miniblockSize), d.left+1)*uint64(d.width) {
		return errDeltas
	}
	d.bits = d.data[:size]
	d.data = d.data[size:]
	d.at = 0
	d.miniblockLeft = d.miniblockSize
	return nil
}

func (d *deltas) append(buf []byte, t *valueText) ([]byte, error) {
	v, err := d.next()
	if t.width == 4 {
		v = int64(int32(v)) // differences of 32-bit values may overflow
	}
	return t.appendInt(buf, v), err
}

// all returns the remaining values and the data after them. It fails if there are more than n values.
func (d *deltas) all(n int) (values []int64, rest []byte, err error) {
	if d.left > uint64(n) {
		return nil, nil, errDeltas
	}
	values = make([]int64, d.left)
	for k := range values {
		if values[k], err = d.next(); err != nil {
			return nil, nil, err
		}
	}
	return values, d.data, nil
}

// lengths decodes DELTA_LENGTH_BYTE_ARRAY: the lengths of all texts, followed by the texts.
type lengths struct {
	lengths []int64
	data    []byte
}

func newLengths(data []byte, n int) (*lengths, error) {
	d, err := newDeltas(data)
	if err != nil {
		return nil, err
	}
	all, rest, err := d.all(n)
	return &lengths{all, rest}, err
}

func (l *lengths) next() ([]byte, error) {
	if len(l.lengths) == 0 || l.lengths[0] < 0 || l.lengths[0] > int64(len(l.data)) {
		return nil, errShortPage
	}
	n := l.lengths[0]
	raw := l.data[:n]
	l.lengths = l.lengths[1:]
	l.data = l.data[n:]
	return raw, nil
}

func (l *lengths) append(buf []byte, t *valueText) ([]byte, error) {
	raw, err := l.next()
	if err != nil {
		return buf, err
	}
	return t.appendRaw(buf, raw), nil
}

// prefixes decodes DELTA_BYTE_ARRAY, which stores each string as the length of the prefix it shares with the previous
// string, plus a suffix.
type prefixes struct {
	shared []int64
	ends   *lengths
	last   []byte
}

func newPrefixes(data []byte, n int) (*prefixes, error) {
	d, err := newDeltas(data)
	if err != nil {
		return nil, err
	}
	shared, rest, err := d.all(n)
	if err != nil {
		return nil, err
	}
	ends, err := newLengths(rest, n)
	return &prefixes{shared, ends, nil}, err
}

func (p *prefixes) append(buf []byte, t *valueText) ([]byte, error) {
	if len(p.shared) == 0 || p.shared[0] < 0 || p.shared[0] > int64(len(p.last)) {
		return buf, errShortPage
	}
	end, err := p.ends.next()
	if err != nil {
		return buf, err
	}
	p.last = append(p.last[:p.shared[0]], end...)
	p.shared = p.shared[1:]
	if len(p.last) > maxPageBytes || (t.width > 0 && len(p.last) != t.width) {
		return buf, errShortPage
	}
	return t.appendRaw(buf, p.last), nil
}
