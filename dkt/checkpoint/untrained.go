package checkpoint

import (
	"slices"

	"cohort/kernels"
)

// replaceUntrainedSkills sets the embedding of each of m.UntrainedSkills, which still has its random initial values, to
// the mean of the trained embeddings. Such a skill is then predicted like a skill that the model does not know.
func (m Model) replaceUntrainedSkills(p *kernels.Params) {
	weights := slices.Repeat([]int64{1}, p.Shape.Skills)
	for _, skill := range m.UntrainedSkills {
		weights[skill] = 0
	}
	fillWithMean(p.Data, p.Shape.Hidden, weights) // Es is the first tensor
}

// replaceUntrainedRows sets each input row, output row and bias of a dkt model's skills that had no training answers to the mean
// of the others, weighted by their answers. A plain mean would count the nearly random rows of rare skills in full. Wrong and
// correct answers have separate means. The rows of the additional inputs stay, because all skills share them.
func (m Model) replaceUntrainedRows(p *kernels.Params) {
	skills := p.Shape.Skills
	width := p.Shape.RowWidth()
	fillWithMean(p.E(), width, m.InputAnswers[:skills])
	fillWithMean(p.E()[skills*width:], width, m.InputAnswers[skills:])
	fillWithMean(p.Wout(), p.Shape.Hidden, m.OutputAnswers)
	fillWithMean(p.Bout(), 1, m.OutputAnswers)
}

// fillWithMean sets each row of weight 0 to the weighted mean of the rows. It reads one row for each weight, and changes nothing
// if all weights are 0.
func fillWithMean(rows []float32, width int, weights []int64) {
	sums := make([]float64, width)
	total := 0.0
	for row, weight := range weights {
		total += float64(weight)
		for unit := range sums {
			sums[unit] += float64(float64(weight) * float64(rows[row*width+unit])) // the conversion prevents a fused multiply-add
		}
	}
	for row, weight := range weights {
		if weight > 0 || total == 0 {
			continue
		}
		for unit, sum := range sums {
			rows[row*width+unit] = float32(sum / total)
		}
	}
}

func (m Model) hasRowAnswers() bool { return len(m.InputAnswers)+len(m.OutputAnswers) > 0 }

// hasValidRowAnswers reports whether ServedWeights can use m.InputAnswers and m.OutputAnswers.
func (m Model) hasValidRowAnswers() bool {
	if !m.hasRowAnswers() {
		return true
	}
	fits := !m.ReadsItems() && len(m.InputAnswers) == 2*m.Shape.Skills && len(m.OutputAnswers) == m.Shape.Skills
	return fits && slices.Min(m.InputAnswers) >= 0 && slices.Min(m.OutputAnswers) >= 0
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
