package tune

import (
	"cmp"
	"slices"

	"cohort/kernels"
)

// parzen is a Parzen estimator: a mixture of distributions centred on the observed values of one hyperparameter. One
// more component is the prior, which has the same weight as a recent observation.
type parzen interface {
	draw(c *stream) float64    // returns a value of the domain
	density(x float64) float64 // positive for every value of the domain
}

// newParzen returns the mixture for the observed values, which must be in trial order.
func newParzen(d domain, observed []float64) parzen {
	if d.isChoice() {
		return newChoiceMixture(len(d.Values), observed)
	}
	return newNormalMixture(d, observed)
}

// observationWeights returns the normalised weights of n observations and the prior. The last 25 observations and the
// prior have equal weight, and the weights of older observations decrease with age.
func observationWeights(n int) []float64 {
	w := make([]float64, n+1)
	for k := range w {
		w[k] = 1
	}
	old := max(n-25, 0)
	lowest := 1 / float64(max(n, 1))
	for k := range old {
		w[k] = lowest + float64((1-lowest)*float64(float64(k)/float64(max(old-1, 1))))
	}
	sum := 0.0
	for _, x := range w {
		sum += x
	}
	for k := range w {
		w[k] /= sum
	}
	return w
}

// pickWeighted draws index k with probability w[k]. The weights must sum to 1.
func pickWeighted(w []float64, c *stream) int {
	u := c.uniform()
	for k, x := range w[:len(w)-1] {
		u -= x
		if u < 0 {
			return k
		}
	}
	return len(w) - 1
}

// choiceMixture holds the probability of each of a Param's Values. An observation gives most of its weight to its own
// value, and spreads the rest evenly.
type choiceMixture []float64

func newChoiceMixture(choices int, observed []float64) choiceMixture {
	w := observationWeights(len(observed))
	p := make(choiceMixture, choices)
	little := 1 / float64(len(observed)+1)
	whole := 1 + float64(float64(choices)*little)
	for k, x := range observed {
		for j := range p {
			p[j] += float64(w[k] * (little / whole))
		}
		p[int(x)] += w[k] / whole
	}
	for j := range p {
		p[j] += w[len(observed)] / float64(choices)
	}
	return p
}

func (p choiceMixture) draw(c *stream) float64    { return float64(pickWeighted(p, c)) }
func (p choiceMixture) density(x float64) float64 { return p[int(x)] }

// normalMixture is a mixture of normal distributions that are truncated to the domain.
type normalMixture struct {
	d         domain
	mean      []float64
	deviation []float64
	weight    []float64
	// scale is each component's weight divided by its mass within the domain. For a continuous domain it is also
	// divided by the deviation.
	scale []float64
}

func newNormalMixture(d domain, observed []float64) *normalMixture {
	n := &normalMixture{d: d, weight: observationWeights(len(observed))}
	for _, x := range observed {
		n.mean = append(n.mean, d.scaled(x))
	}
	n.mean = append(n.mean, 0.5*(d.from+d.to))
	n.deviation = parzenDeviations(n.mean, d.from, d.to)
	for k, w := range n.weight {
		s := w / normalMass(n.mean[k], n.deviation[k], d.from, d.to)
		if !d.isDiscrete() {
			s /= n.deviation[k]
		}
		n.scale = append(n.scale, s)
	}
	return n
}

// parzenDeviations returns each component's standard deviation, which is the larger of the distances to its
// neighbouring means, clamped to a range. The lower bound is higher when there are few observations. The last mean is
// the prior's, and its deviation is the width of the domain.
func parzenDeviations(mean []float64, from, to float64) []float64 {
	last := len(mean) - 1
	order := make([]int, len(mean))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(mean[a], mean[b]) })
	width := to - from
	lowest := width / min(100, float64(len(mean)+1))
	out := make([]float64, len(mean))
	for at, k := range order {
		wide := 0.0
		if at > 0 {
			wide = mean[k] - mean[order[at-1]]
		}
		if at < last {
			wide = max(wide, mean[order[at+1]]-mean[k])
		}
		out[k] = min(max(wide, lowest), width)
	}
	out[last] = width
	return out
}

func (n *normalMixture) draw(c *stream) float64 {
	k := pickWeighted(n.weight, c)
	return n.d.nearest(c.normal(n.mean[k], n.deviation[k], n.d.from, n.d.to))
}

// density returns a probability if the domain is discrete. Otherwise it returns a density without the factor 1/√(2π),
// which cancels in the ratio of two densities.
func (n *normalMixture) density(x float64) float64 {
	sum := 0.0
	at := n.d.scaled(x)
	half := float64(n.d.Step / 2)
	for k, s := range n.scale {
		if n.d.isDiscrete() {
			sum += float64(s * normalMass(n.mean[k], n.deviation[k], x-half, x+half))
			continue
		}
		z := (at - n.mean[k]) / n.deviation[k]
		sum += float64(s * kernels.Exp(-float64(0.5*float64(z*z))))
	}
	return sum
}
