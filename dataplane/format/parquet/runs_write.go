package parquet

import "encoding/binary"

// runGroup is how many values are packed together, and how many equal ones begin a run of repeats.
const runGroup = 8

// mostGroups is how many groups a run of packed values has at most, so that its header is one byte.
const mostGroups = 63

// RunWriter encodes values in Parquet's RLE/bit-packing hybrid, with the same bytes as the Arrow library. Their width
// need not be known before the last one. The zero value is empty.
type RunWriter struct {
	packed  []uint32 // the values that are in no run of repeats
	repeats []repeat
	open    bool // the last value is in a run of repeats
}

// repeat is a run of equal values.
type repeat struct {
	after int // number of packed values before it
	count int
	value uint32
}

// Add adds values.
func (w *RunWriter) Add(values []uint32) {
	for len(values) > 0 {
		if w.open {
			last, n := &w.repeats[len(w.repeats)-1], 0
			for n < len(values) && values[n] == last.value {
				n++
			}
			last.count += n
			values, w.open = values[n:], n == len(values)
			continue
		}
		n := min(len(values), runGroup-len(w.packed)%runGroup)
		w.packed, values = append(w.packed, values[:n]...), values[n:]
		if len(w.packed)%runGroup == 0 {
			w.repeatLast(runGroup)
		}
	}
}

// AddRepeated adds a value n times. Its time does not depend on n.
func (w *RunWriter) AddRepeated(value uint32, n int) {
	for ; n > 0; n-- {
		if last := len(w.repeats) - 1; w.open && w.repeats[last].value == value {
			w.repeats[last].count += n
			return
		}
		w.Add([]uint32{value})
	}
}

// repeatLast makes a run of repeats of the last n packed values, if they are equal.
func (w *RunWriter) repeatLast(n int) {
	from := len(w.packed) - n
	for _, v := range w.packed[from+1:] {
		if v != w.packed[from] {
			return
		}
	}
	w.repeats = append(w.repeats, repeat{from, n, w.packed[from]})
	w.packed, w.open = w.packed[:from], true
}

// Values yields each value at least once, in any order.
func (w *RunWriter) Values(yield func(uint32) bool) {
	for _, v := range w.packed {
		if !yield(v) {
			return
		}
	}
	for _, r := range w.repeats {
		if !yield(r.value) {
			return
		}
	}
}

// Flush appends the values to out, with width bits each, and empties the writer.
func (w *RunWriter) Flush(out []byte, width int) []byte {
	if rest := len(w.packed) % runGroup; rest > 0 {
		from := 0
		if n := len(w.repeats); n > 0 {
			from = w.repeats[n-1].after
		}
		if (len(w.packed)-from)/runGroup%mostGroups == 0 { // a run of packed values would begin with the rest
			w.repeatLast(rest)
		}
	}
	for len(w.packed)%runGroup != 0 {
		w.packed = append(w.packed, 0)
	}
	from := 0
	for _, r := range w.repeats {
		out, from = appendPacked(out, w.packed[from:r.after], width), r.after
		out = binary.AppendUvarint(out, uint64(r.count)<<1)
		out = binary.LittleEndian.AppendUint32(out, r.value)[:len(out)+(width+7)/8]
	}
	out = appendPacked(out, w.packed[from:], width)
	w.packed, w.repeats, w.open = w.packed[:0], w.repeats[:0], false
	return out
}

// appendPacked appends whole groups of values as runs of packed ones.
func appendPacked(out []byte, values []uint32, width int) []byte {
	for len(values) > 0 {
		n := min(len(values), mostGroups*runGroup)
		out = append(out, byte(n/runGroup<<1|1))
		word, filled := uint64(0), 0
		for _, v := range values[:n] {
			word |= uint64(v) << filled
			if filled += width; filled >= 32 {
				out = binary.LittleEndian.AppendUint32(out, uint32(word))
				word, filled = word>>32, filled-32
			}
		}
		out = binary.LittleEndian.AppendUint32(out, uint32(word))[:len(out)+filled/8]
		values = values[n:]
	}
	return out
}
