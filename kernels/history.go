package kernels

// History is a student's whole history, with room for the logits that a serving replica predicts for it. The slices have one
// entry per step of the sequence.
type History struct {
	Sequence                  // its Right is ignored
	ItemCorrections []float32 // the correction from training for each question's item

	ByItem  []float32 // output: the logits with the item and its correction
	BySkill []float32 // output: the logits as if the item were unknown
}
