package serve

import (
	"slices"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// nextSkill returns the index of the skill to practise next, among all skills of the model. Only a gateway of
// feature level 23 that cannot read the model's manifest asks for it, so it is needed only for an upgrade from that level.
func (m *servedModel) nextSkill(o *reply) int {
	overused, known := m.findSkill(o.overused)
	slices.Sort(o.Learned)
	return advice.Candidates{
		Len:        len(o.P),
		P:          func(k int) float64 { return float64(o.P[k]) },
		Question:   func(k int) wire.Question { return wire.Question{Skill: m.skills[k]} },
		IsOverused: func(k int) bool { return known && k == overused },
		IsLearned: func(k int) bool {
			_, found := slices.BinarySearch(o.Learned, int64(k))
			return found
		},
	}.Choose(advice.Target, o.seed).Index
}
