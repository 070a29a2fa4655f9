package cpu

import (
	"slices"

	"cohort/kernels"
)

// ThreadBytes estimates the scratch memory of a thread of an Engine, for sequences of at most the given number of answers.
func ThreadBytes(s kernels.Shape, answers int) int64 {
	const (
		rowsPerAnswer = 10 // rows of Hidden floats in a layerState, with room to grow
		padding       = 16 // floats per row
	)
	wave := max(waveRows, slots*answers)
	hidden := s.Hidden + padding
	waveBytes := 4 * wave * s.Layers * rowsPerAnswer * hidden
	gateRows := (2*s.Layers-1)*s.Hidden + min(s.Rows(), wave)
	sumBytes := 8 * hidden * (kernels.Gates*gateRows + min(s.Asks(), wave))
	return int64(waveBytes + sumBytes)
}

// FreeIdleThreads frees the scratch memory of the threads that SetThreads has removed.
func (e *Engine) FreeIdleThreads() {
	e.created = slices.Delete(e.created, len(e.threads), len(e.created))
}
