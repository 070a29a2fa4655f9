package parquet

import "encoding/binary"

// runGroup is the number of values in a bit-packed group. A group whose values are all equal is run-length encoded
// instead.
const runGroup = 8

// maxGroups is the maximum number of groups in a bit-packed run, which keeps the run's header to one byte.
const maxGroups = 63

// RunWriter encodes values in Parquet's RLE/bit-packing hybrid, and produces the same bytes as the Arrow library. The
// bit width is not needed until Flush. The zero value is ready to use.
type RunWriter struct {
	packed  []uint32 // the values that are not in a run of repeats
	repeats []repeat
	open    bool // the last value added belongs to the last element of repeats, which can still grow
}

// repeat is a run of equal values.
type repeat struct {
	after int // number of packed values that precede this run
	count int
	value uint32
}

// Add adds values.
func (w *RunWriter) Add(values []uint32) {
	for len(values) > 0 {
		if w.open {
			last := &w.repeats[len(w.repeats)-1]
			n := 0
			for n < len(values) && values[n] == last.value {
				n++
			}
			last.count += n
			w.open = n == len(values)
			values = values[n:]
			continue
		}
		n := min(len(values), runGroup-len(w.packed)%runGroup)
		w.packed = append(w.packed, values[:n]...)
		values = values[n:]
		if len(w.packed)%runGroup == 0 {
			w.repeatLast(runGroup)
		}
	}
}

// AddRepeated adds n copies of a value, in constant time.
func (w *RunWriter) AddRepeated(value uint32, n int) {
	for ; n > 0; n-- {
		if last := len(w.repeats) - 1; w.open && w.repeats[last].value == value {
			w.repeats[last].count += n
			return
		}
		w.Add([]uint32{value})
	}
}

// repeatLast converts the last n packed values to a run of repeats, if they are all equal.
func (w *RunWriter) repeatLast(n int) {
	from := len(w.packed) - n
	for _, v := range w.packed[from+1:] {
		if v != w.packed[from] {
			return
		}
	}
	w.repeats = append(w.repeats, repeat{from, n, w.packed[from]})
	w.packed = w.packed[:from]
	w.open = true
}

// Values yields each distinct value at least once, in no particular order.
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
		if (len(w.packed)-from)/runGroup%maxGroups == 0 { // the incomplete group would start a new bit-packed run
			w.repeatLast(rest)
		}
	}
	for len(w.packed)%runGroup != 0 {
		w.packed = append(w.packed, 0)
	}
	from := 0
	for _, r := range w.repeats {
		out = appendPacked(out, w.packed[from:r.after], width)
		from = r.after
		out = binary.AppendUvarint(out, uint64(r.count)<<1)
		out = binary.LittleEndian.AppendUint32(out, r.value)[:len(out)+(width+7)/8]
	}
	out = appendPacked(out, w.packed[from:], width)
	w.packed = w.packed[:0]
	w.repeats = w.repeats[:0]
	w.open = false
	return out
}

// appendPacked appends complete groups of values as bit-packed runs.
func appendPacked(out []byte, values []uint32, width int) []byte {
	for len(values) > 0 {
		n := min(len(values), maxGroups*runGroup)
		out = append(out, byte(n/runGroup<<1|1))
		word := uint64(0)
		filled := 0
		for _, v := range values[:n] {
			word |= uint64(v) << filled
			filled += width
			if filled >= 32 {
				out = binary.LittleEndian.AppendUint32(out, uint32(word))
				word = word >> 32
				filled -= 32
			}
		}
		out = binary.LittleEndian.AppendUint32(out, uint32(word))[:len(out)+filled/8]
		values = values[n:]
	}
	return out
}
