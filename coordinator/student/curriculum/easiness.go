package curriculum

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

const (
	// minItemAnswers is the number of answers that an item needs for an easiness of its own.
	minItemAnswers = 20
	// easinessPrior shrinks an item's easiness towards 0. It is the precision of a normal prior, in 1/logit².
	easinessPrior = 3
	// minEasiness is the smallest absolute easiness that is worth storing.
	minEasiness = 0.2
	// maxItems limits the size of the manifest. The items with the most answers are kept.
	maxItems = 10_000
)

// itemSums compares an item's answers with all answers at the same stage of practice on the skill.
type itemSums struct {
	answers          int
	excess, variance float64 // sums of correct − expected, and of expected × (1 − expected)
}

// fitEasiness returns wire.Curriculum.Easiness. An answer is compared with the other students' answers after the same
// number of questions on the skill, so that an item is not taken for hard because it is asked first.
func (s *sample) fitEasiness() map[string]float64 {
	sums := s.sumItems()
	mostAnswersFirst := func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b].answers, sums[a].answers), cmp.Compare(a, b))
	}
	easiness := map[string]float64{}
	for _, item := range slices.SortedFunc(maps.Keys(sums), mostAnswersFirst) {
		sum := sums[item]
		if sum.answers < minItemAnswers || len(easiness) == maxItems {
			break
		}
		// Estimate the item's offset in logits by one Newton step from 0. The prior shrinks the estimate towards 0.
		logits := sum.excess / (sum.variance + easinessPrior)
		if math.Abs(logits) >= minEasiness {
			easiness[item] = roundToHundredths(logits)
		}
	}
	return easiness
}

// sumItems compares each item's answers with the learning curve of the skill.
func (s *sample) sumItems() map[string]itemSums {
	sums := map[string]itemSums{}
	for _, name := range slices.Sorted(maps.Keys(s.skills)) {
		sequences := s.skills[name].sequences
		curve := learningCurve(sequences)
		for _, sequence := range sequences {
			for k, a := range sequence {
				expected := curve[k]
				sum := sums[a.item]
				sum.answers++
				sum.excess += indicatorOf(a.correct) - expected
				sum.variance += expected * (1 - expected)
				sums[a.item] = sum
			}
		}
	}
	delete(sums, "") // the answers that name no item
	return sums
}

// learningCurve returns the fraction of correct answers after each number of earlier answers on a skill.
func learningCurve(sequences [][]answer) (curve [maxSequence]float64) {
	var counts [maxSequence]float64
	for _, sequence := range sequences {
		for k, a := range sequence {
			curve[k] += indicatorOf(a.correct)
			counts[k]++
		}
	}
	for k := range curve {
		curve[k] /= max(counts[k], 1)
	}
	return curve
}

func indicatorOf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
