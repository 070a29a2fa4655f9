package train

import (
	"cohort/coordinator/stagekind"
	"cohort/dkt/checkpoint"
	"cohort/worker/model/kinds"
)

// servingRules returns the part of the model's metadata that changes how predictions follow from the weights.
func (j *Job) servingRules() checkpoint.Model {
	kind, ok := kinds.Find(j.config.Shape.Architecture)
	if !ok || !kind.Describe().CorrectsStudents || j.version < stagekind.VersionAt(stagekind.Train, stagekind.StudentCorrections) {
		return checkpoint.Model{}
	}
	return checkpoint.Model{CorrectsStudents: true, UntrainedSkills: j.data.untrained}
}
