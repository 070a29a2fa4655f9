package feature

import (
	"context"
	"math"

	"cohort/kernels"
)

// Fit describes the result of fitting the items. The scale is in logits, and is anchored by defining the mean ability
// as 0.
type Fit struct {
	Students       int     `json:"students"`
	Items          int     `json:"items"`
	Answers        int     `json:"answers"` // number of first attempts
	AbilitySD      float64 `json:"ability_sd"`
	DifficultyMean float64 `json:"difficulty_mean"` // mean of the difficulties' prior
	DifficultySD   float64 `json:"difficulty_sd"`   // standard deviation of the difficulties' prior
	Iterations     int     `json:"iterations"`
	Converged      bool    `json:"converged"`
}

// Constants of the fit. DESIGN.md has the reasons.
const (
	nodes         = 13    // number of quadrature nodes over a student's ability
	nodeDistance  = 0.75  // spacing of the nodes, in standard deviations of the posterior
	maxIterations = 500   // the fit stops here even if it has not converged
	tolerance     = 1e-6  // the fit has converged when no parameter moves by more logits than this
	pseudoCount   = 10.0  // prior that stabilises small samples, as a number of pseudo-students and pseudo-items with unit variance
	meanVariance  = 9.0   // variance of DifficultyMean's prior, which is centred on 0
	maxStep       = 1.0   // maximum step of a parameter, in logits
	rescale       = 1e100 // a running product above this is moved into a sum of logarithms, to avoid overflow
)

// rasch is the model P(correct) = 1/(1 + exp(b − θ)). A student's ability θ has the prior N(0, sigma²) and is
// integrated out. An item's difficulty b has the prior N(mu, tau²) and is estimated by its posterior mode. sigma, mu
// and tau are fitted by approximate marginal likelihood.
type rasch struct {
	students       []respondent
	answers        []uint32  // Collector.firstAttempts
	b              []float64 // difficulties
	before         []float64 // b of the previous iteration
	easiness       []float64 // exp(−b)
	mode           []float64 // most likely ability of each student, as of the last iteration
	sigma, mu, tau float64

	// Sums over the students, in sorted order, for the current iteration.
	slope    []float64 // derivative of the log likelihood with respect to b
	complete []float64 // Fisher information about b, assuming that the abilities are known
	lost     []float64 // the part of that information that is lost because the abilities are unknown
	first    float64   // sum of the posterior means of abilities
	second   float64   // sum of the posterior means of squared abilities
	reliable float64   // sum of the squared reliabilities of abilities
}

// newRasch returns the model at its starting values. c must be sorted.
func newRasch(c *Collector) *rasch {
	n := len(c.items)
	r := &rasch{
		students: c.students, answers: c.firstAttempts, b: make([]float64, n),
		before: make([]float64, n), easiness: make([]float64, n),
		mode: make([]float64, len(c.students)), sigma: 1, tau: 1,
		slope: make([]float64, n), complete: make([]float64, n), lost: make([]float64, n),
	}
	for k, i := range c.items { // start at the smoothed log odds of the first attempts
		odds := (float64(i.students-i.firstRight) + 0.5) / (float64(i.firstRight) + 0.5)
		r.b[k] = kernels.Log(odds)
	}
	return r
}

// solve iterates until no parameter moves by more than tolerance.
func (r *rasch) solve(ctx context.Context, report func(iteration int)) (f Fit, err error) {
	f = Fit{Students: len(r.students), Items: len(r.b), Answers: len(r.answers)}
	for len(r.b) > 0 && f.Iterations < maxIterations && !f.Converged {
		if err := ctx.Err(); err != nil {
			return f, err
		}
		f.Iterations++
		r.sumExpectations()
		f.Converged = r.maximise(stepGain(f.Iterations)) < tolerance
		report(f.Iterations)
	}
	f.AbilitySD = r.sigma
	f.DifficultyMean = r.mu
	f.DifficultySD = r.tau
	return f, nil
}

// stepGain returns the fraction of a scoring step that an iteration applies to the prior. Early iterations take full
// steps. Later ones take shorter steps, because full steps can oscillate when items have few answers.
func stepGain(iteration int) float64 {
	switch {
	case iteration <= 40:
		return 1
	case iteration <= 100:
		return 0.3
	}
	return 0.1
}

// sumExpectations computes the sums over students for the current parameters.
func (r *rasch) sumExpectations() {
	for k, b := range r.b {
		r.easiness[k] = kernels.Exp(-b)
		r.slope[k] = 0
		r.complete[k] = 0
		r.lost[k] = 0
	}
	r.first = 0
	r.second = 0
	r.reliable = 0
	for k, s := range r.students {
		r.addStudent(k, r.answers[s.from:s.to])
	}
}

// addStudent adds student k to the sums. The quadrature is centred on the mode of the student's
// posterior and scaled by its curvature.
func (r *rasch) addStudent(k int, answers []uint32) {
	centre, scale := r.findMode(r.mode[k], answers)
	r.mode[k] = centre
	var at, odds, weight [nodes]float64
	for q := range at {
		at[q] = centre + float64(scale*nodeDistance*float64(q-nodes/2))
		odds[q] = kernels.Exp(at[q])
	}
	r.posterior(answers, &at, &odds, &weight)
	mean := 0.0
	square := 0.0
	for q, w := range weight {
		mean += float64(w * at[q])
		square += float64(float64(w*at[q]) * at[q])
	}
	r.first += mean
	r.second += square
	rho := 1 - (square-float64(mean*mean))/float64(r.sigma*r.sigma)
	r.reliable += float64(rho * rho)
	for _, a := range answers {
		i := a >> 1
		easy := r.easiness[i]
		p := 0.0
		pp := 0.0
		for q, o := range odds {
			e := float64(o * easy)
			v := e / (1 + e)
			wv := float64(weight[q] * v)
			p += wv
			pp += float64(wv * v)
		}
		r.slope[i] += p - float64(a&1)
		r.complete[i] += p - pp
		r.lost[i] += pp - float64(p*p)
	}
}

// findMode returns the mode of a student's posterior, found by Newton's method starting at theta, and the standard
// deviation implied by the curvature there. The posterior is log-concave.
func (r *rasch) findMode(theta float64, answers []uint32) (mode, deviation float64) {
	precision := 1 / float64(r.sigma*r.sigma)
	for range 50 {
		slope := -float64(theta * precision)
		curve := precision
		odds := kernels.Exp(theta)
		for _, a := range answers {
			e := float64(odds * r.easiness[a>>1])
			p := e / (1 + e)
			slope += float64(a&1) - p
			curve += p - float64(p*p)
		}
		step := boundMagnitude(slope/curve, maxStep)
		theta += step
		deviation = 1 / math.Sqrt(curve)
		if math.Abs(step) < 0.01*deviation { // the mode only centres the quadrature, so this is accurate enough
			break
		}
	}
	return theta, deviation
}

// posterior sets weight to the student's normalised posterior at each quadrature node. at[q] is the ability at node q,
// and odds[q] is exp(at[q]).
func (r *rasch) posterior(answers []uint32, at, odds, weight *[nodes]float64) {
	var product, logs [nodes]float64
	for q := range product {
		product[q] = 1
	}
	right := 0.0
	for k, a := range answers {
		right += float64(a & 1)
		easy := r.easiness[a>>1]
		for q := range product {
			product[q] = float64(product[q] * (1 + float64(odds[q]*easy)))
		}
		if k%4 == 3 && product[nodes-1] > rescale { // the last node has the largest product
			for q := range product {
				logs[q] += kernels.Log(product[q])
				product[q] = 1
			}
		}
	}
	top := math.Inf(-1)
	variance := float64(r.sigma * r.sigma)
	for q, t := range at {
		weight[q] = float64(right*t) - float64(t*t)/(2*variance) - (logs[q] + kernels.Log(product[q]))
		if weight[q] > top {
			top = weight[q]
		}
	}
	sum := 0.0
	for q := range weight {
		weight[q] = kernels.Exp(weight[q] - top)
		sum += weight[q]
	}
	for q := range weight {
		weight[q] /= sum
	}
}

// maximise updates the parameters from the sums and returns the largest change.
func (r *rasch) maximise(gain float64) float64 {
	copy(r.before, r.b)
	sigma := r.sigma
	tau := r.tau
	mu := r.mu
	r.shiftScale()
	pull := 1 / float64(r.tau*r.tau)
	for k, b := range r.b {
		r.b[k] += boundMagnitude((r.slope[k]-float64((b-r.mu)*pull))/(r.complete[k]+pull), maxStep)
	}
	r.updatePrior(gain)
	moved := max(math.Abs(r.sigma-sigma), math.Abs(r.tau-tau), math.Abs(r.mu-mu))
	for k, b := range r.b {
		moved = max(moved, math.Abs(b-r.before[k]))
	}
	return moved
}

// shiftScale shifts abilities and difficulties by the same amount to maximise their priors, which leaves the likelihood
// of the answers unchanged. It also updates sigma.
func (r *rasch) shiftScale() {
	n := float64(len(r.students))
	precision := 1 / float64(r.sigma*r.sigma)
	shift := (float64(r.first*precision) + r.mu/meanVariance) / (float64(n*precision) + 1/meanVariance)
	squares := r.second - float64(2*float64(shift*r.first)) + float64(n*float64(shift*shift))
	r.sigma += float64(r.sigma * r.scoringStep(r.sigma, squares, n, r.reliable))
	r.mu -= shift
	for k := range r.b {
		r.b[k] -= shift
	}
	for k := range r.mode {
		r.mode[k] -= shift
	}
}

// updatePrior updates mu and tau. It also moves each difficulty in proportion to its dependence on the prior. Otherwise
// the difficulties would lag behind the prior, and the two would oscillate.
func (r *rasch) updatePrior(gain float64) {
	var off, spread, reliable, reliable2 float64
	for k, b := range r.b {
		d := b - r.mu
		rho := r.reliability(k)
		off += d
		spread += float64(d*d) + r.variance(k)
		reliable += rho
		reliable2 += float64(rho * rho)
	}
	grow := float64(gain * r.scoringStep(r.tau, spread, float64(len(r.b)), reliable2))
	hold := float64(r.tau*r.tau) / meanVariance
	step := float64(gain * boundMagnitude((off-float64(r.mu*hold))/(reliable+hold), maxStep))
	for k, b := range r.b {
		loose := 1 - r.reliability(k)
		r.b[k] += float64(loose * (step + float64(2*grow*(b-r.mu))))
	}
	r.mu += step
	r.tau += float64(r.tau * grow)
}

// reliability returns the fraction of item k's difficulty that is determined by its answers rather than by the prior.
func (r *rasch) reliability(k int) float64 { return 1 - r.variance(k)/float64(r.tau*r.tau) }

// scoringStep returns a Fisher scoring step for the logarithm of a standard deviation. The argument squares is the
// expected sum of n squared deviations, and reliable is the sum of the squared reliabilities.
func (r *rasch) scoringStep(deviation, squares, n, reliable float64) float64 {
	score := (squares+pseudoCount)/float64(deviation*deviation) - (n + pseudoCount)
	return boundMagnitude(score/(2*(reliable+pseudoCount)), 0.2)
}

// variance returns the variance of item k's difficulty: the inverse of its information, with
// abilities integrated out and other items fixed.
func (r *rasch) variance(k int) float64 {
	return 1 / (max(r.complete[k]-r.lost[k], 0) + 1/float64(r.tau*r.tau))
}

// boundMagnitude clamps x to ±limit.
func boundMagnitude(x, limit float64) float64 { return min(max(x, -limit), limit) }
