package checkpoint

import (
	"slices"

	"cohort/kernels"
)

// replaceUntrainedSkills sets the embedding of each of m.UntrainedSkills, which still has its random initial values, to
// the mean of the trained embeddings. Such a skill is then predicted like a skill that the model does not know.
func (m Model) replaceUntrainedSkills(p *kernels.Params) {
	width := p.Shape.Hidden
	embeddings := p.Data[:p.Shape.Skills*width] // Es is the first tensor
	sums := make([]float64, width)
	for skill := range p.Shape.Skills {
		if _, untrained := slices.BinarySearch(m.UntrainedSkills, int32(skill)); untrained {
			continue
		}
		for unit := range sums {
			sums[unit] += float64(embeddings[skill*width+unit])
		}
	}
	trained := float64(p.Shape.Skills - len(m.UntrainedSkills))
	for _, skill := range m.UntrainedSkills {
		for unit, sum := range sums {
			embeddings[int(skill)*width+unit] = float32(sum / trained)
		}
	}
}

// hasValidUntrainedSkills reports whether ServedWeights can use m.UntrainedSkills.
func (m Model) hasValidUntrainedSkills() bool {
	previous := int32(-1)
	for _, skill := range m.UntrainedSkills {
		if skill <= previous || int(skill) >= m.Shape.Skills {
			return false
		}
		previous = skill
	}
	return len(m.UntrainedSkills) == 0 || (m.ReadsItems() && len(m.UntrainedSkills) < m.Shape.Skills)
}
