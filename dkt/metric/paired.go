package metric

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"cohort/kernels"
)

// Paired has two models' logits for the same answers.
type Paired struct {
	Candidate, Baseline []float32
	Right               []uint8 // 0 or 1
	Student             []int32 // number of the student who answered, from 0
}

// Part returns the subset of p with the given answer indices.
func (p Paired) Part(answers []int32) Paired {
	return Paired{Candidate: pick(p.Candidate, answers), Baseline: pick(p.Baseline, answers), Right: pick(p.Right, answers), Student: pick(p.Student, answers)}
}

// pick returns the values at the given indices, or nil if there are no indices.
func pick[T any](values []T, indices []int32) []T {
	picked := slices.Grow([]T(nil), len(indices))
	for _, k := range indices {
		picked = append(picked, values[k])
	}
	return picked
}

// Gain is the relative improvement of the candidate's AUC over the baseline's. Low and High are the bounds of its 95%
// confidence interval.
type Gain struct {
	Gain, Low, High float64
	Resamples       int // number of usable resamples, which had both correct and wrong answers; 0 for an analytic interval
}

// ErrFewResamples means that most resamples had only correct or only wrong answers, so there is no confidence interval.
var ErrFewResamples = errors.New("cannot compute a confidence interval for the gain: too few students have both correct and wrong answers")

// Bootstrap returns the gain with a percentile bootstrap interval. It resamples whole students, because a student's
// answers are correlated, and uses the same resamples for both models. The resamples depend only on seed.
func (p Paired) Bootstrap(seed uint32, resamples int) (Gain, error) {
	r, err := p.NewResampler()
	if err != nil {
		return Gain{}, err
	}
	return GainInterval(r.Gain(), r.Resample(seed, 0, resamples), resamples)
}

// Resampler computes the resamples of Paired.Bootstrap in any grouping. It is safe for concurrent use.
type Resampler struct {
	models   modelPair
	students int
	gain     float64
}

// NewResampler ranks the answers by both models.
func (p Paired) NewResampler() (*Resampler, error) {
	students, err := p.students()
	if err != nil {
		return nil, err
	}
	models := modelPair{newRanking(p.Candidate, p), newRanking(p.Baseline, p)}
	gain, ok := models.gain(slices.Repeat([]int32{1}, students))
	if !ok {
		return nil, ErrOneClass
	}
	return &Resampler{models: models, students: students, gain: gain}, nil
}

// Gain returns the gain without resampling.
func (r *Resampler) Gain() float64 { return r.gain }

// Resample returns the gains of the usable resamples among those with the numbers [from, to).
func (r *Resampler) Resample(seed uint32, from, to int) (gains []float64) {
	counts := make([]int32, r.students)
	for k := from; k < to; k++ {
		drawStudents(counts, seed, uint32(k))
		if gain, ok := r.models.gain(counts); ok {
			gains = append(gains, gain)
		}
	}
	return gains
}

// GainInterval returns a gain with its interval, given the gains of the usable resamples and the number of all resamples. It
// sorts the gains.
func GainInterval(gain float64, gains []float64, resamples int) (Gain, error) {
	g := Gain{Gain: gain, Resamples: len(gains)}
	if g.Resamples == 0 || g.Resamples < resamples/2 {
		return g, ErrFewResamples
	}
	slices.Sort(gains)
	g.Low = quantile(gains, 0.025)
	g.High = quantile(gains, 0.975)
	return g, nil
}

// students validates p and returns the number of students.
func (p Paired) students() (int, error) {
	n := len(p.Right)
	if len(p.Candidate) != n || len(p.Baseline) != n || len(p.Student) != n {
		return 0, fmt.Errorf("the lengths differ: %d candidate logits, %d baseline logits, %d answers and %d student indices",
			len(p.Candidate), len(p.Baseline), n, len(p.Student))
	}
	if n == 0 {
		return 0, ErrEmpty
	}
	for k := range n {
		if p.Candidate[k] != p.Candidate[k] || p.Baseline[k] != p.Baseline[k] {
			return 0, fmt.Errorf("a logit of answer %d is not a number", k)
		}
	}
	if low := slices.Min(p.Student); low < 0 {
		return 0, fmt.Errorf("student index %d is negative", low)
	}
	return int(slices.Max(p.Student)) + 1, nil
}

// modelPair holds the two models' rankings of the same answers.
type modelPair struct{ candidate, baseline ranking }

// gain returns the relative gain in AUC for a resample. ok is false if all answers are right or
// all are wrong, or if the baseline's AUC is 0.
func (m modelPair) gain(counts []int32) (gain float64, ok bool) {
	better, ok := m.candidate.auc(counts)
	worse, _ := m.baseline.auc(counts)
	if !ok || worse == 0 {
		return 0, false
	}
	return (better - worse) / worse, true
}

// ranking lists the answers in the order of a model's logits, and is computed once for all resamples. Each entry is
// 4·student, plus 2 if it ends a run of equal logits, plus 1 if the answer is correct.
type ranking []uint32

func newRanking(z []float32, p Paired) ranking {
	sorted := make([]sortEntry, len(z))
	for k, v := range z {
		sorted[k] = sortEntry{sortKey(v), uint32(p.Student[k])<<2 | uint32(min(p.Right[k], 1))}
	}
	sortByKey(sorted)
	r := make(ranking, len(z))
	for at, e := range sorted {
		r[at] = e.value
		if at+1 == len(sorted) || sorted[at+1].key != e.key {
			r[at] |= 2
		}
	}
	return r
}

// auc returns the AUC of a resample in which student k occurs counts[k] times. It takes one pass of integer arithmetic.
// ok is false if all answers are correct or all are wrong.
func (r ranking) auc(counts []int32) (auc float64, ok bool) {
	var twice, rights, wrongs, tieRight, tieWrong int64
	for _, code := range r {
		n := int64(counts[code>>2])
		right := n & -int64(code&1)
		tieRight += right
		tieWrong += n - right
		if code&2 != 0 {
			twice += tieRight * (2*wrongs + tieWrong)
			rights += tieRight
			wrongs += tieWrong
			tieRight = 0
			tieWrong = 0
		}
	}
	if rights == 0 || wrongs == 0 {
		return 0, false
	}
	return float64(twice) / float64(2*rights*wrongs), true
}

// drawStudents draws len(counts) students with replacement, and sets counts[k] to the number of times that student k
// was drawn.
func drawStudents(counts []int32, seed, resample uint32) {
	clear(counts)
	n := uint64(len(counts))
	var words [4]uint32
	for k := range counts {
		if k%4 == 0 {
			words = kernels.Philox([2]uint32{seed, kernels.PurposeResample}, [4]uint32{resample, uint32(k / 4), 0, 0})
		}
		counts[uint64(words[k%4])*n>>32]++
	}
}

// quantile returns the q-quantile of sorted values, interpolated between the two nearest.
func quantile(sorted []float64, q float64) float64 {
	at := float64(q * float64(len(sorted)-1))
	low := math.Floor(at)
	k := int(low)
	if k+1 == len(sorted) {
		return sorted[k]
	}
	return sorted[k] + float64((at-low)*float64(sorted[k+1]-sorted[k]))
}
