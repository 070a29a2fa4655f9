package metric

import "math"

// sortEntry is an answer to be sorted by logit. Its key comes from sortKey, so keys sort in the same order as logits.
type sortEntry struct{ key, value uint32 }

// sortKey returns the key of a logit. Equal logits, including −0 and +0, have equal keys.
func sortKey(z float32) uint32 {
	const sign = 1 << 31
	if z == 0 {
		return sign
	}
	bits := math.Float32bits(z)
	return bits ^ (uint32(int32(bits)>>31) | sign) // negative: flip all bits; positive: set the sign bit
}

// sortByKey sorts entries in place. It is a radix sort, so it is stable and takes linear time.
func sortByKey(entries []sortEntry) {
	var counts [4][256]int // a histogram for each byte of the key
	for _, e := range entries {
		counts[0][uint8(e.key)]++
		counts[1][uint8(e.key>>8)]++
		counts[2][uint8(e.key>>16)]++
		counts[3][uint8(e.key>>24)]++
	}
	from, to := entries, make([]sortEntry, len(entries))
	for pass := range counts { // after an even number of passes, the result is in entries
		next := &counts[pass]
		start := 0
		for digit, n := range next {
			next[digit] = start
			start += n
		}
		for _, e := range from {
			digit := uint8(e.key >> (8 * pass))
			to[next[digit]] = e
			next[digit]++
		}
		from, to = to, from
	}
}
