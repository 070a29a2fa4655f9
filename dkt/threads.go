package dkt

// sequencesPerThread is the least work for which another thread speeds up a step. A step lasts at least as long as its longest
// sequence, and each thread adds its own gradient sums to merge.
const sequencesPerThread = 4

// stepDemand returns the number of threads that a member can use for a step of the given number of sequences. A fast member
// may get more than an even share of the step.
func (m Member) stepDemand(sequences int) int {
	if m.OnGPU {
		return 1
	}
	own := min(sequences, 2*sequences/m.Size)
	return max(own/sequencesPerThread, 1)
}

// threadsFor calls m.Threads, if it is set.
func (m Member) threadsFor(demand int) int {
	if m.Threads == nil {
		return 1
	}
	return m.Threads(max(demand, 1))
}
