package csv

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// cutPlain takes the next row if it is a whole line of the buffer with several fields and no quote, as most are. It sets the same
// fields as scan and cut, but looks at eight bytes at a time.
func (r *Reader) cutPlain() bool {
	end := bytes.IndexByte(r.buf, r.LineEnd)
	if end < 0 || end >= r.longest || end+8 > len(r.buf) {
		return false
	}
	const ones = 0x0101010101010101
	fields, from := r.fields[:0], 0
	for at := 0; at < end; at += 8 {
		word, within := binary.LittleEndian.Uint64(r.buf[at:]), ^uint64(0)>>(8*max(at+8-end, 0))
		if zeroBytes(word^ones*'"')&within != 0 {
			return false
		}
		for found := zeroBytes(word^ones*uint64(r.Separator)) & within; found != 0; found &= found - 1 {
			to := at + bits.TrailingZeros64(found)/8
			fields, from = append(fields, r.buf[from:to:to]), to+1
		}
	}
	if len(fields) == 0 {
		return false
	}
	to := r.withoutReturn(r.buf, from, end)
	r.fields = append(fields, r.buf[from:to:to])
	r.buf, r.width = r.buf[end+1:], len(r.fields)
	r.row++
	return true
}

// zeroBytes returns the highest bit of each byte of a word that is 0.
func zeroBytes(word uint64) uint64 {
	const low = 0x7f7f7f7f7f7f7f7f
	return ^((word&low + low) | word | low)
}
