package jobfile

// The values of train.length.
const (
	LengthAuto  = "auto"  // after the first train.epochs epochs, training continues while the validation log loss falls
	LengthFixed = "fixed" // training runs for train.epochs epochs
	// LengthAdaptive is like LengthAuto, but keeps smaller gains on a large validation set, and skips a cycle that cannot pay.
	LengthAdaptive = "adaptive"
	// LengthScaled is like LengthAdaptive, but its cycles have fewer epochs if an epoch has many steps of the largest automatic batch.
	LengthScaled = "scaled"
)

// maxAutoEpochs is the maximum number of epochs if a run chooses its length: the first 6, plus extensions of 3, 6 and 12.
const maxAutoEpochs = 27

// ChoosesLength reports whether the validation log loss decides the number of epochs.
func (t TrainSpec) ChoosesLength() bool {
	return t.Length == LengthAuto || t.Length == LengthAdaptive || t.Length == LengthScaled
}

// MaxEpochs returns the maximum number of epochs of the training run.
func (t TrainSpec) MaxEpochs() int {
	if t.ChoosesLength() {
		return maxAutoEpochs
	}
	return t.Epochs
}

// omitsEpochs reports whether train.epochs is unset in a job whose length can be chosen automatically.
func (s Spec) omitsEpochs() bool {
	return (s.DefaultEpochs || s.Train.ChoosesLength()) &&
		s.Model.Describe().Rules && s.Train.Schedule == Falling && s.Train.Epochs == fallingEpochs
}

// hasLengthRule reports whether train.length applies to the job: the model kind supports it, and the job either sets it
// or omits train.epochs.
func hasLengthRule(s *Spec) bool {
	return s.omitsEpochs() || (s.Model.Describe().Rules && s.Train.Length != "")
}

// checkLength checks that no other key contradicts train.length.
func (d *decoder) checkLength(s *Spec) {
	switch {
	case !s.Model.Describe().Rules || !s.Train.ChoosesLength():
	case s.Train.Schedule != Falling:
		d.errorAt("train.length", "%s requires train.schedule: %s; remove one of the two keys", s.Train.Length, Falling)
	case !s.DefaultEpochs:
		d.errorAt("train.length", "%s chooses the number of epochs, but train.epochs is set; remove train.epochs, or set train.length: %s",
			s.Train.Length, LengthFixed)
	}
}
