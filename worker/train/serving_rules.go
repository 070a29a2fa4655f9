package train

import (
	"cohort/dataplane/featurelevel"
	"cohort/dkt/checkpoint"
	"cohort/worker/model/kinds"
)

// servingRules returns the part of the model's metadata that changes how predictions follow from the weights.
func (j *Job) servingRules() checkpoint.Model {
	kind, ok := kinds.Find(j.config.Shape.Architecture)
	if !ok || !kind.Describe().CorrectsStudents || j.level < featurelevel.StudentCorrections {
		return checkpoint.Model{}
	}
	return checkpoint.Model{CorrectsStudents: true, UntrainedSkills: j.data.untrained}
}
