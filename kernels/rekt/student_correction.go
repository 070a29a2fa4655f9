package rekt

import "cohort/kernels"

// StudentPrior shrinks a student's correction towards 0. It is equivalent to 64 answers that were each predicted at 0.5.
const StudentPrior = 16

// studentErrors holds the errors of the predictions for one student. The sums are in fixed point.
type studentErrors struct {
	excess     int64   // sum of outcome − p
	variance   int64   // sum of p·(1 − p)
	correction float32 // the offset of the student's logits
}

// Observe adds the error of a prediction to the student's correction, which all later predictions from m include. p is
// the answer's P(correct) without that correction. A memory that has observed nothing has no correction.
func (m *Memory) Observe(p float32, right bool) { m.errors.observe(p, right) }

// Correction returns the student's correction, which Lane.Predict adds to a logit.
func (m *Memory) Correction() float32 { return m.errors.correction }

func (e *studentErrors) observe(p float32, right bool) {
	outcome := float32(0)
	if right {
		outcome = 1
	}
	excess, _ := kernels.ToFixed(outcome - p) // probabilities are always in range
	variance, _ := kernels.ToFixed(p * (1 - p))
	e.excess += excess
	e.variance += variance
	e.correction = float32(float64(e.excess) / float64(e.variance+StudentPrior*kernels.FixedOne))
}

// logitTerms holds the terms of a logit that do not depend on the student's correction. See fade.
type logitTerms struct{ z, floor, forgotten float32 }

// corrected returns the logit with and without a student's correction.
func (t logitTerms) corrected(correction float32) (logit, uncorrected float32) {
	if t.forgotten == 0 {
		return t.z + correction, t.z
	}
	faded, _, _ := fade(t.z, t.floor, t.forgotten)
	return correctFaded(faded, t.z, t.floor, correction), faded
}

// correctFaded adds a student's correction to faded, the result of fade for the logit z. A negative correction must not
// let a pause lower the logit below the floor, unless the corrected logit is already lower without the pause.
func correctFaded(faded, z, floor, correction float32) float32 {
	if correction == 0 {
		return faded
	}
	return max(faded+correction, min(z+correction, floor))
}
