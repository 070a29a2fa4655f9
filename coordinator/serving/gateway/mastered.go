package gateway

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// usesStatus reports whether m.Status decides if a skill is learned. It is false if the request sets a threshold or the
// model reports no status. The mastery level m.P is then compared with a threshold instead.
func (c *chooser) usesStatus(m wire.Mastery) bool { return c.Mastered == 0 && m.Status != "" }

// threshold returns the minimum mastery level of a learned skill. It applies if usesStatus is false.
func (c *chooser) threshold() float64 { return cmp.Or(c.Mastered, mastery.DefaultThreshold) }

// gatherEvidence fills c.evidence from the student's answers on the skills of the request. It does nothing if
// usesStatus is true for every skill, because the evidence is then not needed.
func (c *chooser) gatherEvidence(seen *timeline, reported map[string]wire.Mastery) error {
	if !c.needsEvidence(reported) {
		return nil
	}
	answers, err := seen.answers(0, seen.end())
	if err != nil {
		return err
	}

	skills := c.wantedMasteries()
	wanted := value.NewVocabulary(skills)
	c.evidence = map[string]*mastery.Evidence{}
	for _, answer := range answers {
		k, ok := wanted.Find(answer.Skill)
		if !ok {
			continue
		}
		skill := skills[k]
		if c.evidence[skill] == nil {
			c.evidence[skill] = &mastery.Evidence{}
		}
		c.evidence[skill].Add(answer.Correct)
	}
	return nil
}

// needsEvidence reports whether any skill is judged by a threshold instead of the status that the model has reported.
func (c *chooser) needsEvidence(reported map[string]wire.Mastery) bool {
	// Without reported masteries, only prerequisites are judged, by comparing P(correct) with the threshold.
	if len(reported) == 0 {
		return len(c.prerequisites) > 0
	}
	for _, m := range reported {
		if !c.usesStatus(m) {
			return true
		}
	}
	return false
}

// isProven reports whether the student's own answers are enough for a skill to count as learned.
func (c *chooser) isProven(skill string) bool {
	e := c.evidence[skill]
	return e != nil && provesMastery(e)
}

// provesMastery reports whether there are enough answers, and they are unlikely to be guesses.
func provesMastery(e *mastery.Evidence) bool {
	return e.Answers >= mastery.MinAnswers && e.Sufficient()
}

// wasLearned reports whether the student has learned a skill, by the model's status or else by the threshold and the
// student's own answers. A skill that is due for review counts as learned, so that it still satisfies prerequisites
// after a holiday.
func (c *chooser) wasLearned(skill string, m wire.Mastery) bool {
	if c.usesStatus(m) {
		return m.Status != wire.StatusLearning
	}
	return m.P >= c.threshold() && c.isProven(skill)
}

// prerequisiteMasteries returns the mastery of each prerequisite skill. It falls back to p, the P(correct) for each of
// c.prerequisites, if the model reports no mastery or the student has not practised the skill.
func (c *chooser) prerequisiteMasteries(p []float64, reported map[string]wire.Mastery) map[string]wire.Mastery {
	names := slices.Sorted(maps.Keys(reported))
	practised := value.NewVocabulary(names) // also finds other spellings of a name
	masteries := map[string]wire.Mastery{}
	for k, skill := range c.prerequisites {
		masteries[skill] = wire.Mastery{P: p[k]}
		if index, ok := practised.Find(skill); ok {
			masteries[skill] = reported[names[index]]
		}
	}
	return masteries
}

// unmetPrerequisites returns the prerequisites of a skill that the student has not learned.
func (c *chooser) unmetPrerequisites(skill string, masteries map[string]wire.Mastery) (unmet []wire.NeededSkill) {
	if c.byPolicy {
		return c.unmetByPolicy(skill, masteries)
	}
	for _, prerequisite := range c.After[skill] {
		m := masteries[prerequisite]
		need := wire.NeededSkill{Skill: prerequisite}
		switch {
		case m.P < 0: // the model does not know the skill, so there is no mastery to report
		case c.wasLearned(prerequisite, m):
			continue
		case c.usesStatus(m):
			need.Mastery = &m.P
			need.Mastered = wire.NotMastered
		default:
			need.Mastery = &m.P
			need.Unproven = !c.isProven(prerequisite)
		}
		unmet = append(unmet, need)
	}
	slices.SortStableFunc(unmet, func(a, b wire.NeededSkill) int { return cmp.Compare(a.Skill, b.Skill) })
	return unmet
}
