package lake

// repeatFilter finds the times that occur only once in a part, if the part's events arrive in order of time. Such a time
// needs no lookup in the column's dictionary, which is too large for the CPU cache. The filter is a Bloom filter with
// one hash function, so it can take a unique time for a repeated one, but never the opposite.
type repeatFilter struct {
	last    int64
	started bool
	repeats int // number of times that were equal to their predecessor; maxRepeats if the times are not in order
	bits    *[1 << repeatBits / 64]uint64
}

const (
	repeatBits = 16                  // length of the hash
	maxRepeats = 1 << repeatBits / 8 // with more repeats, the filter would have too many false positives
)

// add adds the next time.
func (f *repeatFilter) add(time int64) {
	if time <= f.last && f.started && f.repeats < maxRepeats {
		f.addRepeat(time)
	}
	f.last = time
	f.started = true
}

// addRepeat adds a time that is not after the previous time.
func (f *repeatFilter) addRepeat(time int64) {
	if time < f.last {
		f.repeats = maxRepeats
		return
	}
	f.repeats++
	if f.bits == nil {
		f.bits = new([1 << repeatBits / 64]uint64)
	}
	f.bits[repeatHash(time)/64] |= 1 << (repeatHash(time) % 64)
}

func repeatHash(time int64) uint64 { return uint64(time) * 0x9e3779b97f4a7c15 >> (64 - repeatBits) }

// isUseful reports whether mayRepeat may be called. f may be nil.
func (f *repeatFilter) isUseful() bool { return f != nil && f.repeats < maxRepeats }

// mayRepeat returns false only for a time that was added at most once.
func (f *repeatFilter) mayRepeat(time int64) bool {
	return f.bits != nil && f.bits[repeatHash(time)/64]&(1<<(repeatHash(time)%64)) != 0
}
