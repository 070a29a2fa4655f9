package collective

import "slices"

// The payload of a sparse frame consists of rows of rowVals values; the last row may be shorter. The payload begins
// with a table that has one byte for each row, padded to a multiple of 8 bytes. That byte gives the bytes per value in
// the row: 0 if all values are zero, 4 if all fit into int32, and otherwise 8. The rows follow the table.
const (
	rowVals   = 32 // matches the rows of rekt's embeddings, whose length is a multiple of 32
	tableLen  = chunkVals / rowVals
	blockRows = blockVals / rowVals
)

// span is the part of a vector that one member sums. It consists of n values in blocks of blockVals. Consecutive blocks
// start stride elements apart in v.
type span struct {
	v         []int64
	n, stride int
}

// contiguousSpan returns a span that covers all of v.
func contiguousSpan(v []int64) span { return span{v, len(v), blockVals} }

// stripedSpan returns the span made of blocks rank, rank+members, rank+2·members and so on of v.
func stripedSpan(v []int64, rank, members int) span {
	v = v[min(rank*blockVals, len(v)):]
	stride := members * blockVals
	return span{v, len(v)/stride*blockVals + min(len(v)%stride, blockVals), stride}
}

// index returns the index in v of value k.
func (s span) index(k int) int { return k/blockVals*s.stride + k%blockVals }

// canSkip reports whether the first k values can be removed from the span.
func (s span) canSkip(k int) bool {
	return k == s.n || (k < s.n && (k%blockVals == 0 || s.stride == blockVals))
}

// skip returns the span without its first k values. canSkip(k) must be true.
func (s span) skip(k int) span {
	return span{s.v[min(s.index(k), len(s.v)):], s.n - k, s.stride}
}

// row returns row k of the span's first n values.
func (s span) row(k, n int) []int64 { return s.v[s.index(k*rowVals):][:min(rowVals, n-k*rowVals)] }

// splitPayload returns the table and the rows of a sparse payload of n values.
func splitPayload(b []byte, n int) (table, rows []byte) {
	return b[:(n+rowVals-1)/rowVals], b[paddedTableLen(n):]
}

// paddedTableLen returns the offset of the rows in a sparse payload of n values.
func paddedTableLen(n int) int { return (n + 8*rowVals - 1) / (8 * rowVals) * 8 }

// packRows encodes the first n values of s into b, and returns the length of the payload.
func packRows(b []byte, s span, n int) uint32 {
	table, rows := splitPayload(b, n)
	for k := range table {
		switch row := s.row(k, n); {
		case !slices.ContainsFunc(row, func(x int64) bool { return x != 0 }):
			table[k] = 0
		case narrowValues(numbersIn[int32](rows, len(row)), row):
			table[k] = 4
			rows = rows[4*len(row):]
		default:
			copy(numbersIn[int64](rows, len(row)), row)
			table[k] = 8
			rows = rows[8*len(row):]
		}
	}
	return uint32(len(b) - len(rows))
}

// isSparsePayload reports whether the table of a payload of n values is valid and matches the payload's length.
func isSparsePayload(b []byte, n int) bool {
	table, rows := splitPayload(b, n)
	length := 0
	for k, size := range table {
		if size != 0 && size != 4 && size != 8 {
			return false
		}
		length += int(size) * min(rowVals, n-k*rowVals)
	}
	return length == len(rows)
}

// unpackRows decodes a valid sparse payload of n values. It adds them to s, or overwrites s if add is false.
func unpackRows(s span, n int, b []byte, add bool) {
	keep := int64(0)
	if add {
		keep = -1
	}
	table, rows := splitPayload(b, n)
	for k := 0; k < len(table); {
		size := table[k]
		end := k + 1
		for end < len(table) && end%blockRows != 0 && table[end] == size { // decode a block's rows of one size together
			end++
		}
		run := s.v[s.index(k*rowVals):][:min(end*rowVals, n)-k*rowVals]
		switch {
		case size == 4:
			widenValues(run, numbersIn[int32](rows, len(run)), keep)
		case size == 8:
			addMasked(run, numbersIn[int64](rows, len(run)), keep)
		case !add:
			clear(run)
		}
		rows = rows[int(size)*len(run):]
		k = end
	}
}
