package serve

import "slices"

// cachedState is a student's state in the replica's cache.
//
// A network continues a state only with answers that equal the stored ones, but it does not store which answers were given
// together. Its predictions depend on that too, so the cache keeps these flags beside the state.
type cachedState struct {
	state
	simultaneous []bool // of the last answers before state.end()
}

// firstFlag returns the position of simultaneous[0].
func (c cachedState) firstFlag() uint64 { return c.end() - uint64(len(c.simultaneous)) }

// stateFor returns the state, or nil if there is none or the answers from a position on contradict its flags.
func (c cachedState) stateFor(from uint64, answers []answer) state {
	if c.state == nil {
		return nil
	}
	first := c.firstFlag()
	for at := max(from, first); at < min(c.end(), from+uint64(len(answers))); at++ {
		if c.simultaneous[at-first] != answers[at-from].simultaneous {
			return nil
		}
	}
	return c.state
}

// after returns the cache entry for the outcome of answers from a position on. It keeps at most keep flags.
func (c cachedState) after(o outcome, from uint64, answers []answer, keep int) cachedState {
	answers = answers[max(0, len(answers)-keep):]
	var earlier []bool
	if o.from == "state" && from > c.firstFlag() {
		earlier = c.simultaneous[:from-c.firstFlag()]
		earlier = earlier[max(0, len(earlier)+len(answers)-keep):]
	}
	flags := slices.Grow(slices.Clip(earlier), len(answers))
	for _, a := range answers {
		flags = append(flags, a.simultaneous)
	}
	return cachedState{o.state, flags}
}

// sizeOf returns about how many bytes the cache of states takes for a student.
func sizeOf(student string, c cachedState) int64 {
	return int64(128 + len(student) + c.bytes() + cap(c.simultaneous))
}
