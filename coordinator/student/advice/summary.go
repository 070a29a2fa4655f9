package advice

import (
	"cmp"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// Stuck returns the skills on which the student is stuck, in the model's spelling.
func (s *Student) Stuck() (names []string) {
	skills := s.record.Skills()
	for k := range skills {
		if skills[k].IsStuck() && !skills[k].IsCombination {
			names = append(names, s.course.spelling(skills[k].Name))
		}
	}
	return names
}

// StuckAmong returns those of the skills on which the student is stuck.
func (s *Student) StuckAmong(names []string) []string { return stuckAmong(s.optionsOf(names)) }

// Summarise returns the student's progress, with the statuses that a model confirms. p has the model's P(correct) by skill.
// now is as for Recommend.
func (s *Student) Summarise(model Predictions, p map[string]float64, now int64) *wire.StudentProgress {
	result := &wire.StudentProgress{Skills: map[string]wire.SkillProgress{}, Struggle: s.record.Struggle()}
	if struggle := result.Struggle; struggle != nil {
		for k, skill := range struggle.Skills {
			struggle.Skills[k] = s.course.spelling(skill)
		}
	}
	masteries := byKey(model.Masteries)
	for _, skill := range s.practised() {
		summary := skill.progress.Summary(cmp.Or(now, s.record.LastDate()))
		mayBeLearned := !skill.isStuck() && (skill.isDone() || !model.ConfirmsProgress)
		switch {
		case mayBeLearned && len(masteries) == 0:
			summary.Status = statusByChance(skill, p[skill.name])
		case mayBeLearned:
			summary.Status = cmp.Or(masteries[skill.key].Status, wire.StatusLearning)
		}
		result.Skills[skill.name] = summary
	}
	return result
}

// statusByChance returns the status of a skill if the model reports only P(correct).
func statusByChance(skill option, p float64) string {
	if p >= mastery.DefaultThreshold && skill.isProven() {
		return wire.StatusLearned
	}
	return wire.StatusLearning
}
