package tune

import (
	"hash/fnv"
	"math"

	"cohort/kernels"
)

// stream generates the random numbers for one hyperparameter of one trial. It uses Philox with the key (seed,
// PurposeTune) and the counter (trial, block, hash low, hash high), where hash is the FNV-1a hash of the
// hyperparameter's name. Its draws therefore do not depend on the other hyperparameters.
type stream struct {
	key   [2]uint32
	ctr   [4]uint32 // counter of the next block
	words [4]uint32
	used  int // number of entries of words already returned
}

func newStream(seed uint32, trial int, name string) *stream {
	h := fnv.New64a()
	h.Write([]byte(name))
	hash := h.Sum64()
	return &stream{
		key:  [2]uint32{seed, kernels.PurposeTune},
		ctr:  [4]uint32{uint32(trial), 0, uint32(hash), uint32(hash >> 32)},
		used: 4,
	}
}

// word returns the next random word.
func (s *stream) word() uint32 {
	if s.used == len(s.words) {
		s.words = kernels.Philox(s.key, s.ctr)
		s.used = 0
		s.ctr[1]++
	}
	s.used++
	return s.words[s.used-1]
}

// uniform returns a number in (0, 1).
func (s *stream) uniform() float64 { return kernels.Uniform(s.word()) }

// below returns an integer from 0 to n − 1.
func (s *stream) below(n int) int {
	return min(int(math.Floor(float64(s.uniform()*float64(n)))), n-1)
}

// between returns a number from low to high.
func (s *stream) between(low, high float64) float64 {
	return low + float64(s.uniform()*(high-low))
}

// normal draws from a normal distribution truncated to [low, high], by rejection sampling. mean must be in the range
// and deviation at most its width, so that at least one draw in three is accepted.
func (s *stream) normal(mean, deviation, low, high float64) float64 {
	for range 1000 {
		a, b := s.word(), s.word()
		if x := mean + float64(deviation*kernels.Normal(a, b)); x >= low && x <= high {
			return x
		}
	}
	return mean
}
