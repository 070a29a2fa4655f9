package metric

import (
	"sync/atomic"

	"cohort/dataplane/support/parallel"
)

// ComputeOn is like Compute, but uses several threads. Its result has the same bits.
func ComputeOn(threads int, z []float32, right []uint8) (Binary, error) {
	if threads <= 1 {
		return Compute(z, right)
	}
	if err := checkLogits(z, right); err != nil {
		return Binary{}, err
	}
	twicePairs := countPairsOfPart(threads, z, right, 0, 1)

	// Only the terms are computed in parallel, because floating-point sums depend on their order.
	terms := make([]answerTerms, len(z))
	parallel.Ranges(threads, len(z), func(from, end int) {
		for k := from; k < end; k++ {
			terms[k] = termsOf(z[k])
		}
	})
	var total answerSums
	for k, v := range z {
		total.add(v, right[k], terms[k])
	}
	return total.metricsWithPairs(twicePairs)
}

// countPairsOfPart calls countPairs for one of several parts of the keys, which it divides further among the threads.
func countPairsOfPart(threads int, z []float32, right []uint8, part, parts int) int64 {
	var twice atomic.Int64
	parallel.Run(threads, func(thread int) {
		k := part*threads + thread
		low := keyQuantile(z, k, parts*threads)
		high := keyQuantile(z, k+1, parts*threads)
		twice.Add(countPairs(z, right, low, high))
	})
	return twice.Load()
}
