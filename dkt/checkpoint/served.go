package checkpoint

import (
	"slices"

	"cohort/kernels"
)

// ServedWeights returns the weights to predict with, given the stored weights p. It replaces the weights that had no
// training data: see m.UntrainedSkills, m.InputAnswers and m.DefaultForgetting. ServedWeights does not modify p, and returns p
// itself if none of these fields is set.
func (m Model) ServedWeights(p *kernels.Params) *kernels.Params {
	if len(m.UntrainedSkills) == 0 && !m.hasRowAnswers() && m.DefaultForgetting == nil {
		return p
	}
	served := &kernels.Params{Shape: p.Shape, Data: slices.Clone(p.Data)}
	if len(m.UntrainedSkills) > 0 {
		m.replaceUntrainedSkills(served)
	}
	if m.hasRowAnswers() {
		m.replaceUntrainedRows(served)
	}
	if m.DefaultForgetting != nil {
		m.DefaultForgetting.ClearUnsupported(served)
	}
	return served
}
