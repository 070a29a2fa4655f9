package itemreport

import (
	"math"
	"slices"
)

// easinessPrior describes the easiness of a catalogue's sound items, in logits. It is estimated from quantiles, so that
// broken items do not distort it.
type easinessPrior struct {
	centers map[string]float64 // by skill
	spread  float64            // standard deviation around a skill's center
}

// newEasinessPrior estimates the prior from a catalogue's items. It uses defaults if there are too few items.
func newEasinessPrior(items []*Finding) easinessPrior {
	const minItems, defaultCenter, defaultSpread = 10, 0.5, 1.5
	if len(items) < minItems {
		prior := easinessPrior{centers: map[string]float64{}, spread: defaultSpread}
		for _, f := range items {
			prior.centers[f.Skill] = defaultCenter
		}
		return prior
	}
	centers := skillCenters(items)
	spread := spreadAround(centers, items)

	// The spread of a small catalogue may be underestimated, so widen it. The factor is 1.5 at minItems items, and
	// approaches 1 for a large catalogue.
	widening := 1 + minItems/float64(2*len(items))
	return easinessPrior{centers: centers, spread: spread * widening}
}

// skillCenters returns each skill's median easiness, shrunk towards the median of the catalogue.
func skillCenters(items []*Finding) map[string]float64 {
	// A skill's median and the catalogue's median have the same weight if the skill has this many other items.
	const priorItems = 5
	// A center is at most this many logits below the catalogue's. Otherwise a skill in which most keys are wrong would
	// merely look hard.
	const maxDrop = 1.0
	var all []float64
	bySkill := map[string][]float64{}
	for _, f := range items {
		easiness := -f.Difficulty.Value
		all = append(all, easiness)
		bySkill[f.Skill] = append(bySkill[f.Skill], easiness)
	}

	center := quantileOf(all, 0.5)
	centers := map[string]float64{}
	for skill, values := range bySkill {
		others := float64(len(values) - 1)
		offset := (quantileOf(values, 0.5) - center) * others / (others + priorItems)
		centers[skill] = center + max(offset, -maxDrop)
	}
	return centers
}

// spreadAround returns the standard deviation of the items' easiness around their skills' centers, without the part
// that sampling error explains. The result is at least minSpread.
func spreadAround(centers map[string]float64, items []*Finding) float64 {
	const interdecileRange = 2.56 // the distance from the 10th to the 90th percentile of a normal distribution, in standard deviations
	const minSpread = 0.8
	var residuals, standardErrors []float64
	for _, f := range items {
		easiness := -f.Difficulty.Value
		residuals = append(residuals, easiness-centers[f.Skill])
		standardErrors = append(standardErrors, (f.Difficulty.High-f.Difficulty.Value)/z95)
	}
	observed := (quantileOf(residuals, 0.9) - quantileOf(residuals, 0.1)) / interdecileRange
	noise := quantileOf(standardErrors, 0.5)
	return math.Sqrt(max(observed*observed-noise*noise, minSpread*minSpread))
}

// quantileOf returns the quantile q of values, for 0 ≤ q < 1. It sorts values in place, and they must not be empty. It
// does not interpolate, so the median of an even number of values is the larger middle value.
func quantileOf(values []float64, q float64) float64 {
	slices.Sort(values)
	return values[int(q*float64(len(values)))]
}
