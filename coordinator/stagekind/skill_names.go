package stagekind

import "cohort/dataplane/featurelevel"

// SkillNames reads the skills' display names for a pipeline that reads only attempts.
const SkillNames Kind = "skill-names"

var _ = defineKind(SkillNames, Definition{
	Levels:  []int{featurelevel.NamedSkills, featurelevel.CheckedCodePages},
	Inputs:  contents{"lookup": ContentGeneral},
	Outputs: contents{"skill-names": ContentGeneral},
})
