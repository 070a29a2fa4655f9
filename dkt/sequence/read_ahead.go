package sequence

import (
	"iter"
	"slices"
	"sync"

	"cohort/kernels"
)

// readAheadSequences is the number of sequences that ReadAhead expands at a time. They fit in a CPU's cache.
const readAheadSequences = 256

// ReadAhead yields the sequences with the given indices. Another goroutine expands the following sequences meanwhile, which speeds
// up work that cannot be divided. The sequences must not be modified.
func (s *Set) ReadAhead(indices []int32) iter.Seq[*kernels.Sequence] {
	return func(yield func(*kernels.Sequence) bool) {
		expanded := make(chan []kernels.Sequence, 1)
		stop := make(chan struct{})
		var expanding sync.WaitGroup
		defer expanding.Wait()
		defer close(stop)
		expanding.Go(func() {
			defer close(expanded)
			for part := range slices.Chunk(indices, readAheadSequences) {
				select {
				case expanded <- s.Expand(part):
				case <-stop:
					return
				}
			}
		})
		for part := range expanded {
			for k := range part {
				if !yield(&part[k]) {
					return
				}
			}
		}
	}
}
