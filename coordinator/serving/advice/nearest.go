package advice

import (
	"hash/fnv"
	"math"
	"strconv"

	"cohort/coordinator/wire"
)

const (
	// Target is the default probability of a correct answer that the chosen question should have. Math Garden chooses
	// its items with this value (Klinkenberg, Straatemeier and van der Maas 2011, Computers & Education 57).
	Target = 0.75
	// MaxConsecutive is the default number of consecutive answers on one skill after which another skill is asked.
	MaxConsecutive = 5
	// tolerance is the difference in P(correct) below which two questions count as tied. Predictions are not more
	// precise than this.
	tolerance = 0.02
)

// Candidates are the questions to choose from. The functions take an index from 0 to Len-1.
type Candidates struct {
	Len        int
	P          func(k int) float64
	Question   func(k int) wire.Question
	IsOverused func(k int) bool // the student's last answers were all on the question's skill
	IsLearned  func(k int) bool
}

// Choice is the chosen question, with the counts that explain it.
type Choice struct {
	Index          int // -1 if there are no candidates
	Tied           int // number of other questions that are about as near to the target
	Compared       int // number of questions that were eligible
	SkippedRun     int // number of questions skipped because their skill is overused
	SkippedLearned int // number of questions skipped because their skill is learned
}

// Seed returns the tie-breaking seed for a student who has given the stated number of answers. It depends on nothing
// else, so classmates get different questions, while a repeated request gets the same question.
func Seed(student string, answers uint64) string {
	return student + "\x00" + strconv.FormatUint(answers, 10)
}

// Choose is the rule for requests that set a target. It returns the question whose P(correct) is nearest to the target.
// It first excludes the questions of the overused skill, and then those of learned skills. Either exclusion is dropped if
// it would leave no question.
func (c Candidates) Choose(target float64, seed string) Choice {
	all := func(int) bool { return true }
	first := c.nearest(target, seed, all)
	if first.Index < 0 || (!c.IsOverused(first.Index) && !c.IsLearned(first.Index)) {
		return first
	}
	afterRun, remaining := c.without(all, c.IsOverused)
	preferred, _ := c.without(afterRun, c.IsLearned)
	if preferred(first.Index) {
		return first
	}
	second := c.nearest(target, seed, preferred)
	second.SkippedRun = c.Len - remaining
	second.SkippedLearned = remaining - second.Compared
	return second
}

// without returns a filter that accepts the questions for which eligible is true and skip is false, and the number of
// those questions. If there are none, it returns eligible unchanged, with the number of questions that it accepts.
func (c Candidates) without(eligible, skip func(k int) bool) (narrowed func(k int) bool, remaining int) {
	before := 0
	for k := range c.Len {
		if eligible(k) {
			before++
			if !skip(k) {
				remaining++
			}
		}
	}
	if remaining == 0 {
		return eligible, before
	}
	return func(k int) bool { return eligible(k) && !skip(k) }, remaining
}

// nearest returns one of the eligible questions that are tied for the smallest distance to the target.
func (c Candidates) nearest(target float64, seed string, eligible func(k int) bool) Choice {
	choice := Choice{Index: -1}
	distance := math.Inf(1)
	lowest := uint64(0)
	for k := range c.Len {
		if eligible(k) {
			choice.Compared++
			distance = min(distance, math.Abs(c.P(k)-target))
		}
	}
	for k := range c.Len {
		if math.Abs(c.P(k)-target) > distance+tolerance || !eligible(k) {
			continue
		}
		if choice.Index >= 0 {
			choice.Tied++
		}
		q := c.Question(k)
		if rank := Hash(seed, q.Skill, q.Item); choice.Index < 0 || rank < lowest {
			choice.Index = k
			lowest = rank
		}
	}
	return choice
}

// Hash returns a hash of some names that is the same in every process. It is FNV-1a of the names, separated by zero bytes,
// followed by Mix.
func Hash(names ...string) uint64 {
	h := fnv.New64a()
	for k, name := range names {
		if k > 0 {
			_, _ = h.Write([]byte{0}) // never fails
		}
		_, _ = h.Write([]byte(name))
	}
	return Mix(h.Sum64())
}

// Mix spreads the entropy of x over all 64 bits. It is the finalizer of SplitMix64.
func Mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
