package collective

import (
	"math/bits"
	"unsafe"
)

// A dense payload consists of blocks of blockVals values; the last block may be shorter. A block whose values all fit
// into int32 is sent as int32, which halves its size. header.wide has a bit set for each block that is sent as int64.
// For a step's gradients (fixed point, with 1.0 = 2^30), about one block in fifteen needs int64.
const (
	blockVals = 512
	chunkVals = 32 * blockVals // maximum values per payload, since header.wide has one bit per block
	chunkLen  = 8 * chunkVals  // maximum bytes of values per payload
)

// length returns the length of the payload in bytes.
func (h *header) length() int {
	if h.kind == kindSparse {
		return int(h.wide)
	}
	n := int(h.values)
	wide := bits.OnesCount32(h.wide)
	last := max(n-1, 0) / blockVals
	if h.wide>>last != 0 { // the last block, which may be shorter, is int64
		return 4*n + 4*(wide-1)*blockVals + 4*(n-last*blockVals)
	}
	return 4*n + 4*wide*blockVals
}

// packValues encodes v into b, and returns a bitmask of the blocks that it encoded as int64.
func packValues(b []byte, v []int64) (wide uint32) {
	for k := 0; len(v) > 0; k++ {
		n := min(len(v), blockVals)
		size := 4 * n
		if !narrowValues(numbersIn[int32](b, n), v[:n]) {
			copy(numbersIn[int64](b, n), v)
			wide |= 1 << k
			size = 8 * n
		}
		b = b[size:]
		v = v[n:]
	}
	return wide
}

// unpackValues decodes the payload b, which has len(v) values, into v.
func unpackValues(v []int64, b []byte, wide uint32) {
	for ; len(v) > 0; wide >>= 1 {
		n := min(len(v), blockVals)
		size := 4 * n
		if wide&1 == 0 {
			widenValues(v[:n], numbersIn[int32](b, n), 0)
		} else {
			copy(v[:n], numbersIn[int64](b, n))
			size = 8 * n
		}
		b = b[size:]
		v = v[n:]
	}
}

// numbersIn reinterprets the start of b as n numbers, without copying. b must be 8-byte aligned. Looping over the
// result is twice as fast as decoding bytes.
func numbersIn[T int32 | int64](b []byte, n int) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), n)
}

// narrowPortable truncates each value of v to int32 and stores it in the first argument. It reports whether every value
// fits.
func narrowPortable(to []int32, v []int64) bool {
	lost := int64(0)
	for k, x := range v {
		to[k] = int32(x)
		lost |= x ^ int64(int32(x))
	}
	return lost == 0
}

// addMasked adds the second slice to v if keep is −1, and copies it to v if keep is 0. Using a mask avoids a branch.
func addMasked[T int32 | int64](v []int64, from []T, keep int64) {
	for k, x := range from {
		v[k] = v[k]&keep + int64(x)
	}
}
