// Package dkt trains Deep Knowledge Tracing models (Piech et al. 2015), which consist of an
// embedding, a stacked LSTM and an output head for the queried skill. The package controls the
// order of training steps, the optimizer settings, early stopping and the state from which training
// resumes. A Backend performs the arithmetic, and a Reducer sums across the members of a training
// round. The package never reads the clock: Config and Data determine the result bit for bit.
package dkt

import (
	"errors"
	"fmt"

	"cohort/kernels"
)

// Config is everything that a training run depends on, except its data.
type Config struct {
	Shape      kernels.Shape
	Dropout    float64 // probability that a unit is dropped, [0, 1)
	Batch      int     // sequences per micro-batch
	Accumulate int     // micro-batches per step, so a step has Batch·Accumulate sequences
	Epochs     int     // maximum; Patience or MinGain may end the run earlier
	Rate       Rate
	Lazy       bool    // update only the embedding and output rows (E, Wout, Bout) that a step uses
	Decay      float64 // weight decay of AdamW; 0 is plain Adam
	Clip       float64 // maximum global L2 norm of the gradient; 0 disables clipping
	Patience   int     // stop after this many epochs without a gain in validation AUC; 0 disables it
	MinDelta   float64 // smallest increase of the validation AUC that counts as a gain
	Seed       uint32
	// MinGain ends the run after the first restarted cycle (see Rate.Restarts) that lowers the validation log loss by
	// less than this, in nats per answer. 0 disables it.
	MinGain float64
	// KeepGain is how far an epoch after a restart must lower the first cycle's validation log loss to become the best epoch.
	// 0 means MinGain.
	KeepGain float64
	// MinTransfer applies with MinGain. The run ends after its first cycle if the second half of that cycle lowered the validation
	// log loss by less than this fraction of what it lowered the training loss. 0 disables it.
	MinTransfer float64
	// Beta1 and Beta2 are the decay rates of Adam's moments. 0 means 0.9 and 0.999.
	Beta1, Beta2 float64
	// SharedMetrics divides the computation of the validation metrics among the members. It changes the last bits of the
	// log loss and the calibration error, in the same way for any number of members.
	SharedMetrics bool
}

// Adam's usual constants (Kingma and Ba 2015).
const (
	beta1   = 0.9
	beta2   = 0.999
	epsilon = 1e-8
)

// Validate returns an error that names every invalid field.
func (c Config) Validate() error {
	var faults []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	faults = append(faults, c.Shape.Check())
	need(c.Dropout >= 0 && c.Dropout < 1, "dropout is %g; it must be at least 0 and less than 1", c.Dropout)
	need(c.Batch >= 1, "batch is %d, want at least 1", c.Batch)
	need(c.Accumulate >= 1, "accumulate is %d, want at least 1", c.Accumulate)
	need(c.Epochs >= 1, "epochs is %d, want at least 1", c.Epochs)
	need(c.Decay >= 0, "weight decay is %g, want at least 0", c.Decay)
	need(min(c.Beta1, c.Beta2) >= 0 && max(c.Beta1, c.Beta2) < 1, "the betas are %g and %g; they must be at least 0 and less than 1", c.Beta1, c.Beta2)
	need(c.Clip >= 0, "clip is %g, want at least 0", c.Clip)
	need(c.Patience >= 0, "patience is %d, want at least 0", c.Patience)
	need(c.MinGain == 0 || (c.MinGain > 0 && c.Rate.Restarts), "minimum gain is %g; it must not be negative, and a positive value requires learning rate restarts", c.MinGain)
	need(c.KeepGain >= 0 && c.MinTransfer >= 0, "the gain to keep an epoch is %g and the minimum transfer is %g; they must not be negative", c.KeepGain, c.MinTransfer)
	faults = append(faults, c.Rate.Validate())
	return errors.Join(faults...)
}

// Rate is a learning-rate schedule. The rate is constant within an epoch, unless Falls is set.
type Rate struct {
	Base   float64 // rate of the first epoch, above 0
	Cosine bool    // use cosine annealing with warm restarts
	Min    float64 // for Cosine: the rate that each cycle decays towards
	Cycle  int     // for Cosine: length of the first cycle in epochs
	Mult   int     // for Cosine: factor by which each cycle is longer than the previous one; 0 means 1
	Falls  int     // decay linearly, per step, from Base to 0 over this many epochs; 0 disables it
	// Restarts adds warm restarts to Falls. The rate returns to Base and decays again, first over half of Falls
	// (rounded up), and then over twice as many epochs each time.
	Restarts bool
	// Warmup applies to Falls. Step k of each cycle, counted from 1, multiplies the rate by min(k/Warmup, 1).
	Warmup int
}

// Validate returns an error that names every invalid field.
func (r Rate) Validate() error {
	var faults []error
	if !(r.Base > 0) {
		faults = append(faults, fmt.Errorf("learning rate is %g; it must be above 0", r.Base))
	}
	if r.Falls < 0 || (r.Falls > 0 && r.Cosine) {
		faults = append(faults, fmt.Errorf("linear learning rate decay is %d epochs (cosine: %t); it must not be negative or combined with a cosine schedule", r.Falls, r.Cosine))
	}
	if r.Restarts && r.Falls == 0 {
		faults = append(faults, errors.New("learning rate restarts require a linear decay schedule"))
	}
	if r.Cosine && (r.Cycle < 1 || r.Mult < 0 || !(r.Min >= 0) || r.Min > r.Base) {
		faults = append(faults, fmt.Errorf("invalid cosine schedule: cycle %d, multiplier %d, minimum rate %g", r.Cycle, r.Mult, r.Min))
	}
	return errors.Join(faults...)
}

// AtStep returns the learning rate of a step, where steps is the number of steps per epoch. epoch and step are
// zero-based.
func (r Rate) AtStep(epoch, step, steps int) float64 {
	if r.Falls == 0 {
		return r.At(epoch)
	}
	first, length := r.cycle(epoch)
	all := length * steps
	done := (epoch-first)*steps + step
	rate := r.Base
	if done < r.Warmup {
		rate *= float64(done+1) / float64(r.Warmup)
	}
	return rate * (float64(max(0, all-done)) / float64(all))
}

// At returns the learning rate of the first step of a zero-based epoch, ignoring Warmup. Cosine is the annealing of SGDR (Loshchilov and
// Hutter 2017), applied per epoch instead of per step.
func (r Rate) At(epoch int) float64 {
	if r.Falls > 0 {
		r.Warmup = 0
		return r.AtStep(epoch, 0, 1)
	}
	if !r.Cosine {
		return r.Base
	}
	at := epoch
	cycle := r.Cycle
	for at >= cycle {
		at -= cycle
		cycle *= max(r.Mult, 1)
	}
	return r.Min + float64((r.Base-r.Min)*float64(0.5*(1+kernels.CosPi(float64(at)/float64(cycle)))))
}
