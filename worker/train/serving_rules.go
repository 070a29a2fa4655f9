package train

import (
	"cohort/dataplane/featurelevel"
	"cohort/dkt/checkpoint"
	"cohort/worker/model/kinds"
)

// servingRules returns a checkpoint.Model with only the fields that change how predictions follow from the weights. The
// result is empty unless both the model kind and the version of the stage support student corrections. It omits
// DefaultForgetting, which a training engine cannot apply; see describePauses.
func (j *Job) servingRules() checkpoint.Model {
	kind, ok := kinds.Find(j.config.Shape.Architecture)
	if !ok || !kind.Describe().CorrectsStudents || j.level < featurelevel.StudentCorrections {
		return checkpoint.Model{}
	}
	return checkpoint.Model{CorrectsStudents: true, UntrainedSkills: j.data.untrained, CarriesStates: j.level >= featurelevel.LastingMemory}
}
