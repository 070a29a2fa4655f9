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
func logLikelihoods(curves []curve, t *table, maxStudents float64) []float64 {
	students, _ := t.total()
	all := make([]float64, len(curves))
	temper := min(1, maxStudents/students)
	for bin, c := range t {
		correct := temper * c.correct
		wrong := temper * (c.students - c.correct)
		for k := 0; k < len(all) && c.students > 0; k++ {
			all[k] += correct*curves[k].logCorrect[bin] + wrong*curves[k].logWrong[bin]
		}
	}
	return all
}

// logMean returns the logarithm of a weighted sum of likelihoods, which is their mean if the weights sum to 1. Both
// arguments are logarithms.
func logMean(weights, likelihoods []float64) float64 {
	const negligible = 15 // skip terms that are smaller than the largest term by a factor of e^15
	largest := math.Inf(-1)
	sum := 0.0
	for k, w := range weights {
		switch term := w + likelihoods[k]; {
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
	t := &keyTest{typed: []curve{newCurve(func(float64) float64 { return 0.001 }), newCurve(func(float64) float64 { return 0.015 })}}
	for k := range easinessPoints {
		for _, s := range slopePrior {
			knows := func(ability float64) float64 { return sigmoid(easinessAt(k) + s.slope*ability) }
			t.sound = append(t.sound, newCurve(knows))
			t.twoOptions = append(t.twoOptions, newCurve(func(ability float64) float64 { return 1 - knows(ability) }))
			t.fourOptions = append(t.fourOptions, newCurve(func(ability float64) float64 { return (1 - knows(ability)) / 3 }))
		}
	}
	return t
}

func easinessAt(point int) float64 { return minEasiness + float64(point)*easinessStep }

// withPrior returns a copy of the test for items whose easiness has the given center and spread.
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

// ifWrong returns the log probability of a table if the key is wrong. weights has the log probability of each
// combination of easiness and slope.
func (k *keyTest) ifWrong(weights []float64, t *table) float64 {
	third := math.Log(1.0 / 3)
	half := math.Log(0.5)
	return logMean([]float64{third, third, third}, []float64{
		logMean(weights, logLikelihoods(k.twoOptions, t, maxEvidence)),
		logMean(weights, logLikelihoods(k.fourOptions, t, maxEvidence)),
		logMean([]float64{half, half}, logLikelihoods(k.typed, t, maxEvidence)),
	})
}

// logBayesFactor returns the log Bayes factor for a wrong key, with k.logPrior as the prior of the item's easiness and
// slope.
func (k *keyTest) logBayesFactor(t *table) float64 {
	return k.ifWrong(k.logPrior, t) - logMean(k.logPrior, logLikelihoods(k.sound, t, maxEvidence))
}

// Prior odds, relative to an item that has a sound key and does not change.
const (
	wrongOdds     = 0.015 // the key has always been wrong
	brokeOdds     = 0.002 // the key broke at a given boundary between periods
	rewrittenOdds = 0.02  // the item was rewritten at that boundary, and its key is still sound
)

// logOddsOfBreak returns the log odds that the key was sound for the earlier answers and wrong for the later answers.
func (k *keyTest) logOddsOfBreak(before, after *table) float64 {
	const remembered = 60 // caps the effective number of earlier students, because items drift over time
	weights := logLikelihoods(k.sound, before, remembered)
	total := logMean(k.logPrior, weights)
	for point := range weights {
		weights[point] += k.logPrior[point] - total
	}
	sound := logLikelihoods(k.sound, after, maxEvidence)
	otherwise := logMean([]float64{0, math.Log(rewrittenOdds)}, []float64{logMean(weights, sound), logMean(k.logPrior, sound)})
	return math.Log(brokeOdds) + k.ifWrong(weights, after) - otherwise
}

// wrongKey returns the log odds that an item's key is currently wrong, and the index of the first period with the wrong
// key.
func (k *keyTest) wrongKey(periods []period, changes []change) (logOdds float64, from int) {
	const repaired = -4 // if the log Bayes factor of the later answers is below this, the key counts as repaired
	all := tableOf(periods)
	logOdds = math.Log(wrongOdds) + k.logBayesFactor(&all)
	for _, c := range changes {
		before := tableOf(periods[:c.from])
		after := tableOf(periods[c.from:])
		if evidence := k.logBayesFactor(&after); evidence < repaired {
			logOdds = math.Log(wrongOdds) + evidence
			from = 0
		} else if odds := k.logOddsOfBreak(&before, &after); odds > logOdds {
			logOdds = odds
			from = c.from
		}
	}
	return logOdds, from
}
