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
	overall := c.nearest(target, seed, anyQuestion)
	if overall.Index < 0 {
		return overall
	}
	if !c.IsOverused(overall.Index) && !c.IsLearned(overall.Index) {
		return overall
	}

	isNotOverused, notOverusedCount := c.without(anyQuestion, c.IsOverused)
	isPreferred, _ := c.without(isNotOverused, c.IsLearned)
	if isPreferred(overall.Index) {
		return overall // its exclusion was dropped
	}
	preferred := c.nearest(target, seed, isPreferred)
	preferred.SkippedRun = c.Len - notOverusedCount
	preferred.SkippedLearned = notOverusedCount - preferred.Compared
	return preferred
}

func anyQuestion(int) bool { return true }

// without returns a filter that accepts the questions for which eligible is true and skip is false, and the number of
// those questions. If there are none, it returns eligible unchanged, with the number of questions that it accepts.
func (c Candidates) without(eligible, skip func(k int) bool) (narrowed func(k int) bool, remaining int) {
	eligibleCount := 0
	for k := range c.Len {
		if eligible(k) {
			eligibleCount++
			if !skip(k) {
				remaining++
			}
		}
	}
	if remaining == 0 {
		return eligible, eligibleCount
	}
	return func(k int) bool { return eligible(k) && !skip(k) }, remaining
}

// nearest returns the eligible question whose P(correct) is nearest to the target. Questions within tolerance of the
// smallest distance are tied, and seed breaks the tie. The Index is -1 if no question is eligible.
func (c Candidates) nearest(target float64, seed string, eligible func(k int) bool) Choice {
	choice := Choice{Index: -1}
	minDistance := math.Inf(1)
	for k := range c.Len {
		if eligible(k) {
			choice.Compared++
			minDistance = min(minDistance, math.Abs(c.P(k)-target))
		}
	}

	// Among the tied questions, the one with the lowest hash wins.
	lowestHash := uint64(0)
	for k := range c.Len {
		distance := math.Abs(c.P(k) - target)
		if distance > minDistance+tolerance || !eligible(k) {
			continue
		}
		isFirst := choice.Index < 0
		if !isFirst {
			choice.Tied++
		}
		q := c.Question(k)
		hash := Hash(seed, q.Skill, q.Item)
		if isFirst || hash < lowestHash {
			choice.Index = k
			lowestHash = hash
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
