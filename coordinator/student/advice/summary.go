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
// only is as for Reviews, and now is as for Recommend.
func (s *Student) Summarise(only []string, model Predictions, p map[string]float64, now int64) *wire.StudentProgress {
	result := &wire.StudentProgress{Skills: map[string]wire.SkillProgress{}, Struggle: s.record.Struggle()}
	if struggle := result.Struggle; struggle != nil {
		for k, skill := range struggle.Skills {
			struggle.Skills[k] = s.course.spelling(skill)
		}
	}
	now = cmp.Or(now, s.record.LastDate())
	masteries := byKey(model.Masteries)
	for _, skill := range s.practisedAmong(only) {
		summary := skill.progress.Summary(now)
		switch {
		case skill.isStuck():
		case skill.isDueAt(now):
			summary.Status = wire.StatusDue
		case (skill.isDone() || !model.ConfirmsProgress) && isConfirmed(skill, masteries, p[skill.name]):
			summary.Status = wire.StatusLearned
		}
		result.Skills[skill.name] = summary
	}
	return result
}

// isConfirmed reports whether a model has found a skill learned. The model's own expiry of that verdict does not count, because
// only isDueAt calls for a review. p decides if the model reports no mastery.
func isConfirmed(skill option, masteries map[string]wire.Mastery, p float64) bool {
	if len(masteries) == 0 {
		return p >= mastery.DefaultThreshold && skill.isProven()
	}
	status := masteries[skill.key].Status
	return status == wire.StatusLearned || status == wire.StatusDue
}

// Spelling returns the name under which Summarise reports a practised skill.
func (s *Student) Spelling(skill string) string { return s.course.spelling(skill) }
