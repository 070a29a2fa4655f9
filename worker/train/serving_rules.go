package train

import (
	"slices"

	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/model/kinds"
)

// servingRules returns a checkpoint.Model with only the fields that change how predictions follow from the weights. They
// depend on the model kind, and a trial has none. The result omits DefaultForgetting, which a training engine
// cannot apply; see describePauses.
func (j *Job) servingRules() checkpoint.Model {
	shape := j.config.Shape
	kind, ok := kinds.Find(shape.Architecture)
	if !ok || j.isTrial {
		return checkpoint.Model{}
	}
	if kind.Describe().ReplacesRows {
		inputs, outputs := countRowAnswers(j.data.Parts[sequence.Train], shape)
		return checkpoint.Model{CarriesStates: true, InputAnswers: inputs, OutputAnswers: outputs}
	}
	if !kind.Describe().CorrectsStudents {
		return checkpoint.Model{}
	}
	return checkpoint.Model{CorrectsStudents: true, UntrainedSkills: j.data.untrained, CarriesStates: true}
}

// countRowAnswers returns checkpoint.Model.InputAnswers and OutputAnswers for the training sequences of a dkt model. It counts
// only the answers that give a row a gradient: an input must precede a predicted answer of its sequence.
func countRowAnswers(set *sequence.Set, shape kernels.Shape) (inputs, outputs []int64) {
	inputs = make([]int64, 2*shape.Skills)
	outputs = make([]int64, shape.Skills)
	for _, q := range set.All() {
		hasGradient := false
		for step, right := range slices.Backward(q.Right) {
			if right != kernels.Unasked {
				row, _ := shape.HeadParts(q.Ask[step])
				outputs[row]++
				hasGradient = true
			}
			if hasGradient {
				row, _ := shape.EmbedParts(q.In[step])
				inputs[row]++
			}
		}
	}
	if !slices.Contains(inputs, 0) && !slices.Contains(outputs, 0) {
		return nil, nil
	}
	return inputs, outputs
}
