package metric

import (
	"math"
	"slices"
)

// sharedBlocks is the number of consecutive blocks into which ComputeShared divides the answers. Floating-point sums
// run within each block and then over the blocks, so they do not depend on which member computed a block.
const sharedBlocks = 240

// ComputeShared is like Compute, but divides the work among several members that all have z and right. rank and size
// are this member's index and the number of members. sum must add a vector up across the members, in place.
//
// The result is the same on all members and for any number of members. The log loss and the calibration error differ
// from those of Compute in the last bits.
func ComputeShared(z []float32, right []uint8, rank, size int, sum func([]int64) error) (Binary, error) {
	if err := checkLogits(z, right); err != nil {
		return Binary{}, err
	}
	var total answerSums
	sums := total.sums()
	v := make([]int64, sharedBlocks*len(sums)+1) // the bits of each block's sums, and then countPairs
	for block := sharedBlocks * rank / size; block < sharedBlocks*(rank+1)/size; block++ {
		from := len(z) * block / sharedBlocks
		end := len(z) * (block + 1) / sharedBlocks
		t := sumAnswers(z[from:end], right[from:end])
		for k, x := range t.sums() {
			v[block*len(sums)+k] = int64(math.Float64bits(*x))
		}
	}
	v[len(v)-1] = countPairs(z, right, keyQuantile(z, rank, size), keyQuantile(z, rank+1, size))
	if err := sum(v); err != nil {
		return Binary{}, err
	}
	for k, bits := range v[:len(v)-1] {
		*sums[k%len(sums)] += math.Float64frombits(uint64(bits))
	}
	rights := int64(0)
	for _, n := range total.bins.observed {
		rights += int64(n)
	}
	wrongs := int64(len(z)) - rights
	if rights == 0 || wrongs == 0 {
		return Binary{}, ErrOneClass
	}
	return total.metrics(float64(v[len(v)-1]) / float64(2*rights*wrongs)), nil
}

// sums returns the addresses of all sums.
func (t *answerSums) sums() []*float64 {
	all := []*float64{&t.hits, &t.found, &t.called, &t.loss}
	for k := range bins {
		all = append(all, &t.bins.predicted[k], &t.bins.observed[k], &t.bins.count[k])
	}
	return all
}

// keyQuantile returns a sort key below which lie about k of n parts of the logits. It is 0 for k = 0, and above all keys
// for k = n.
func keyQuantile(z []float32, k, n int) uint64 {
	if k == 0 || k == n {
		return uint64(k/n) << 32
	}
	var sample [1024]uint32
	for at := range sample {
		sample[at] = sortKey(z[len(z)*at/len(sample)])
	}
	slices.Sort(sample[:])
	return uint64(sample[len(sample)*k/n])
}

// countPairs returns twice the number of correctly ordered pairs (see AUC) whose correct answer has a sort key in
// [low, high).
func countPairs(z []float32, right []uint8, low, high uint64) (twice int64) {
	var within []sortEntry
	wrongs := int64(0) // wrong answers with a lower key
	for k, v := range z {
		key := uint64(sortKey(v))
		label := min(right[k], 1)
		wrongs += int64((key-low)>>63) &^ int64(label) // without a branch, which would be unpredictable
		if key-low < high-low {
			within = append(within, sortEntry{uint32(key), uint32(label)})
		}
	}
	for tieRight, tieWrong := range countTiesOf(within) {
		twice += tieRight * (2*wrongs + tieWrong)
		wrongs += tieWrong
	}
	return twice
}
