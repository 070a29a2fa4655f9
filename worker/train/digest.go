package train

import (
	"math"
	"math/bits"
)

// mixDigest adds a value to a digest. It is a bijection in each argument, so a change of any single value changes the digest.
func mixDigest(digest, value uint64) uint64 {
	// Multiplication by an odd number is invertible modulo 2^64. The rotation carries the high bits into the low bits.
	const odd = 0x9e3779b97f4a7c15
	return bits.RotateLeft64((digest^value)*odd, 29)
}

// digestSums returns a digest of the concatenated vectors.
func digestSums(vectors [][]int64) int64 {
	digest := uint64(1)
	for _, v := range vectors {
		for _, value := range v {
			digest = mixDigest(digest, uint64(value))
		}
	}
	return int64(digest)
}

// digestWeights returns a digest of the bits of the weights.
func digestWeights(weights []float32) int64 {
	digest := uint64(1)
	for _, w := range weights {
		digest = mixDigest(digest, uint64(math.Float32bits(w)))
	}
	return int64(digest)
}
