package wire

import "cohort/dataplane"

// SkillList holds the skills of a question that has several. In JSON it is a list of names.
type SkillList = dataplane.SkillList

// NewSkillList returns a list of the distinct names, in the given order.
func NewSkillList(names ...string) SkillList { return dataplane.NewSkillList(names...) }
