package rekt

import (
	"slices"

	"cohort/kernels"
)

// ThreadBytes estimates the scratch memory of a thread of an Engine, or of a Lane that predicts histories, for sequences of at
// most the given number of answers.
func ThreadBytes(s kernels.Shape, answers int) int64 {
	const (
		rowsPerAnswer  = 44  // rows of Hidden floats in the streams and the heads, with the arena's room to grow
		bytesPerAnswer = 700 // padding, indices and masks
		bytesPerID     = 12  // tables that are indexed by skill or item
		minArenaBytes  = 4 << 20
	)
	wave := max(waveAnswers, minSequences*answers)
	waveBytes := wave * (4*rowsPerAnswer*s.Hidden + bytesPerAnswer)
	ids := s.Skills + s.Items
	sumBytes := 8 * (s.ParamCount() - s.Hidden*max(ids-2*wave, 0)) // an answer has sums for one skill and one item
	laneBytes := maxInputCacheBytes + 4*s.Hidden*s.Skills
	return int64(max(waveBytes, minArenaBytes) + max(sumBytes, laneBytes) + bytesPerID*ids)
}

// FreeIdleThreads frees the scratch memory of the threads that SetThreads has removed.
func (e *Engine) FreeIdleThreads() {
	e.created = slices.Delete(e.created, len(e.threads), len(e.created))
}
