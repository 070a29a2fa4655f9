package train

import (
	"cohort/coordinator/stagekind"
	"cohort/dataplane"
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

// untrainedSkills returns, in ascending order, the skills that do not occur in the training histories.
func untrainedSkills(histories []dataplane.History, skills int) (untrained []int32) {
	answered := make([]bool, skills)
	for k := range histories {
		for _, skill := range histories[k].Skill {
			answered[skill] = true
		}
	}
	for skill := range answered {
		if !answered[skill] {
			untrained = append(untrained, int32(skill))
		}
	}
	return untrained
}
