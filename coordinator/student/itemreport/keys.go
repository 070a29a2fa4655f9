package itemreport

import (
	"math"
)

// The key test integrates over this grid of easiness values. A sound item, meaning an item with a correct answer key,
// is answered correctly with the probability sigmoid(easiness + slope × ability).
const (
	easinessPoints = 46
	minEasiness    = -8.0
	easinessStep   = 1.0 / 3
	// maxEvidence caps the effective number of students in a likelihood; larger samples are scaled down. No real item
	// follows the model exactly, and a large sample would turn a small misfit into certainty.
	maxEvidence = 400
)

// slopePrior has the slopes of sound items, with their prior probabilities.
var slopePrior = [...]struct{ slope, p float64 }{ //nolint:gochecknoglobals // a constant table
	{0, 0.01}, {0.3, 0.05}, {0.6, 0.2}, {0.9, 0.36}, {1.2, 0.25}, {1.6, 0.11}, {2.2, 0.02},
}

// curve holds the log probabilities of a correct and of a wrong answer in each ability bin.
type curve struct{ logCorrect, logWrong [bins]float64 }

func newCurve(p func(ability float64) float64) (c curve) {
	for bin := range bins {
		c.logCorrect[bin] = math.Log(p(abilityOf(bin)))
		c.logWrong[bin] = math.Log(1 - p(abilityOf(bin)))
	}
	return c
}

// logLikelihoods returns the log likelihood of a table under each curve, as if the table had at most maxStudents students.
// It is short enough to be inlined, so the result needs no allocation.
func logLikelihoods(curves []curve, t *table, maxStudents float64) []float64 {
	var sums [easinessPoints * len(slopePrior)]float64
	return addLogLikelihoods(sums[:], curves, t, maxStudents)
}

func addLogLikelihoods(sums []float64, curves []curve, t *table, maxStudents float64) []float64 {
	students, _ := t.total()
	scale := min(1, maxStudents/students)
	sums = sums[:len(curves)]
	for bin, c := range t {
		if c.students <= 0 {
			continue
		}
		correct := scale * c.correct
		wrong := scale * (c.students - c.correct)
		for k := range sums {
			sums[k] += correct*curves[k].logCorrect[bin] + wrong*curves[k].logWrong[bin]
		}
	}
	return sums
}

// logWeightedSum returns log(Σ exp(logWeights[k] + logValues[k])), the logarithm of a weighted sum. It works relative
// to the largest term (log-sum-exp), so that tiny likelihoods do not underflow.
func logWeightedSum(logWeights, logValues []float64) float64 {
	const negligible = 15 // skip terms that are smaller than the largest term by a factor of e^15
	largest := math.Inf(-1)
	sum := 0.0 // relative to the largest term so far, which prevents underflow
	for k, w := range logWeights {
		term := w + logValues[k]
		switch {
		case term > largest:
			sum = 1 + sum*math.Exp(largest-term)
			largest = term
		case term > largest-negligible:
			sum += math.Exp(term - largest)
		}
	}
	return largest + math.Log(sum)
}

// keyTest compares the hypothesis that an item's key is sound with the hypothesis that it is wrong.
type keyTest struct {
	// These slices have one element for each combination of easiness and slope. twoOptions and fourOptions model a
	// multiple-choice item with a wrong key. A student is then marked correct only for choosing the wrong option that
	// the key names. With two options, every mistaken student chooses it. With four options, a third of them do.
	logPrior                       []float64
	sound, twoOptions, fourOptions []curve

	typed []curve // curves for free-text items, whose answers almost never match a wrong key
}

// newKeyTest returns a keyTest without a prior; see withPrior.
func newKeyTest() *keyTest {
	t := &keyTest{}
	for _, matchRate := range []float64{0.001, 0.015} { // how often a typed answer matches the wrong key
		t.typed = append(t.typed, newCurve(func(float64) float64 { return matchRate }))
	}
	for point := range easinessPoints {
		for _, s := range slopePrior {
			knows := func(ability float64) float64 { return sigmoid(easinessAt(point) + s.slope*ability) }
			isMistaken := func(ability float64) float64 { return 1 - knows(ability) }
			picksKeyedOption := func(ability float64) float64 { return isMistaken(ability) / 3 } // one of three wrong options
			t.sound = append(t.sound, newCurve(knows))
			t.twoOptions = append(t.twoOptions, newCurve(isMistaken))
			t.fourOptions = append(t.fourOptions, newCurve(picksKeyedOption))
		}
	}
	return t
}

func easinessAt(point int) float64 { return minEasiness + float64(point)*easinessStep }

// withPrior returns a copy of the test with logPrior set. The prior of the easiness is a mixture of two normal
// distributions around center, and the narrower one has the standard deviation spread. The prior of the slope is
// slopePrior.
func (k *keyTest) withPrior(center, spread float64) *keyTest {
	const outliers, wider = 0.05, 1.7 // the prior is a mixture: 5 % of the items come from a distribution that is 1.7 times as wide
	var density [easinessPoints]float64
	total := 0.0
	for point := range density {
		z := (easinessAt(point) - center) / spread
		density[point] = (1-outliers)*math.Exp(-z*z/2) + outliers/wider*math.Exp(-z*z/(2*wider*wider))
		total += density[point]
	}

	test := *k
	test.logPrior = make([]float64, 0, len(k.sound))
	for _, d := range density {
		for _, s := range slopePrior {
			test.logPrior = append(test.logPrior, math.Log(d/total*s.p))
		}
	}
	return &test
}

// logProbabilityIfWrong returns the log probability of a table if the key is wrong. weights has the log probability of each
// combination of easiness and slope.
func (k *keyTest) logProbabilityIfWrong(weights []float64, t *table) float64 {
	logThird := math.Log(1.0 / 3)
	logHalf := math.Log(0.5)
	twoOptions := logWeightedSum(weights, logLikelihoods(k.twoOptions, t, maxEvidence))
	fourOptions := logWeightedSum(weights, logLikelihoods(k.fourOptions, t, maxEvidence))
	typed := logWeightedSum([]float64{logHalf, logHalf}, logLikelihoods(k.typed, t, maxEvidence))

	// The three kinds of item are equally probable.
	return logWeightedSum([]float64{logThird, logThird, logThird}, []float64{twoOptions, fourOptions, typed})
}

// logBayesFactor returns the log Bayes factor for a wrong key, with k.logPrior as the prior of the item's easiness and
// slope.
func (k *keyTest) logBayesFactor(t *table) float64 {
	wrong := k.logProbabilityIfWrong(k.logPrior, t)
	sound := logWeightedSum(k.logPrior, logLikelihoods(k.sound, t, maxEvidence))
	return wrong - sound
}

// Prior odds, relative to an item that has a sound key and does not change.
const (
	wrongOdds     = 0.015 // the key has always been wrong
	brokeOdds     = 0.002 // the key broke at a given boundary between periods
	rewrittenOdds = 0.02  // the item was rewritten at that boundary, and its key is still sound
)

// logOddsOfBreak returns the log odds that the key was sound for the earlier answers and wrong for the later answers.
func (k *keyTest) logOddsOfBreak(before, after *table) float64 {
	// Compute the log posterior of the item's easiness and slope from the earlier answers, by Bayes' rule.
	const maxEarlierStudents = 60 // caps the effective number of earlier students, because items drift over time
	posterior := logLikelihoods(k.sound, before, maxEarlierStudents)
	evidence := logWeightedSum(k.logPrior, posterior)
	for point := range posterior {
		posterior[point] += k.logPrior[point] - evidence
	}

	// If the key is still sound, the item is either unchanged, or was rewritten so that the prior applies again.
	later := logLikelihoods(k.sound, after, maxEvidence)
	unchanged := logWeightedSum(posterior, later)
	rewritten := logWeightedSum(k.logPrior, later)
	stillSound := logWeightedSum([]float64{0, math.Log(rewrittenOdds)}, []float64{unchanged, rewritten})

	return math.Log(brokeOdds) + k.logProbabilityIfWrong(posterior, after) - stillSound
}

// logOddsOfWrongKey returns the log odds that an item's key is currently wrong. It starts with the hypothesis that the
// key was always wrong, and then examines the change points, oldest first. If the answers after a change point clearly
// indicate a sound key, they replace the earlier evidence. Otherwise a break at that point replaces the hypothesis if
// it has higher odds.
//
// from is the index of the first period after the chosen break, or 0 if no break was chosen.
func (k *keyTest) logOddsOfWrongKey(periods []period, changes []change) (logOdds float64, from int) {
	const repaired = -4 // if the log Bayes factor of the later answers is below this, the key counts as repaired
	all := tableOf(periods)
	logOdds = math.Log(wrongOdds) + k.logBayesFactor(&all)
	for _, c := range changes {
		before := tableOf(periods[:c.from])
		after := tableOf(periods[c.from:])
		laterEvidence := k.logBayesFactor(&after)
		if laterEvidence < repaired {
			logOdds = math.Log(wrongOdds) + laterEvidence
			from = 0
			continue
		}
		breakLogOdds := k.logOddsOfBreak(&before, &after)
		if breakLogOdds > logOdds {
			logOdds = breakLogOdds
			from = c.from
		}
	}
	return logOdds, from
}
