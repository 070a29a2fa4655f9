package evaluate

import (
	"slices"
	"sync"

	"cohort/dkt/metric"
)

const (
	// resamples is the number of bootstrap samples for the confidence interval of a gain.
	resamples = 1000
	// resamplesPerPart is small enough to fill the gaps between the other parts of a plan.
	resamplesPerPart = 25
)

// resampled is the result of some resamples.
type resampled struct {
	Gain  float64   // without resampling
	Gains []float64 // of the usable resamples
	Error string    // why there is no gain
}

// addBootstrap adds the parts of a bootstrap of two models' gain. It calls finish with the result of metric.Paired.Bootstrap.
// fraction is about the fraction of the test answers that the pair has.
func addBootstrap(p *plan, pair func() metric.Paired, fraction float64, seed uint32, finish func(metric.Gain, error) error) {
	resampler := sync.OnceValues(func() (*metric.Resampler, error) { return pair().NewResampler() })
	found := make([]resampled, resamples/resamplesPerPart)
	for k := range found {
		addPart(p, 1+int(fraction*costOfResample*resamplesPerPart), &found[k], func() (resampled, error) {
			r, err := resampler()
			if err != nil {
				return resampled{Error: err.Error()}, nil //nolint:nilerr // finish decides whether the evaluation fails
			}
			return resampled{Gain: r.Gain(), Gains: r.Resample(seed, k*resamplesPerPart, (k+1)*resamplesPerPart)}, nil
		})
	}
	p.then(func() error {
		if found[0].Error != "" {
			return finish(metric.Gain{}, inputf("%s", found[0].Error))
		}
		var gains []float64
		for _, r := range found {
			gains = slices.Concat(gains, r.Gains)
		}
		return finish(metric.GainInterval(found[0].Gain, gains, resamples))
	})
}
