package vector

import (
	"slices"

	"cohort/kernels"
)

// Sigmoids computes many sigmoids with Ops.Score. The zero value is ready to use. It is not safe for concurrent use.
type Sigmoids struct {
	args    ScoreArgs
	scratch []float32
}

// Apply replaces each logit in z with its sigmoid, bit-identical to kernels.Sigmoid.
func (s *Sigmoids) Apply(ops Ops, z []float32) {
	n := len(z) / ScoreUnits * ScoreUnits
	if n == 0 || slices.ContainsFunc(z, func(v float32) bool { return !kernels.Finite(v) }) {
		n = 0
	} else {
		if len(s.scratch) < 3*n {
			s.scratch = make([]float32, 3*n)
		}
		wrong := s.scratch[:n]
		loss := s.scratch[n:]
		slope := s.scratch[2*n:]
		clear(wrong)
		s.args = ScoreArgs{Z: &z[0], Right: &wrong[0], Loss: &loss[0], Slope: &slope[0], N: n}
		ops.Score(&s.args) // for the label 0, the derivative of the loss is the sigmoid
		copy(z[:n], slope)
	}
	for k := n; k < len(z); k++ {
		z[k] = kernels.Sigmoid(z[k])
	}
}
