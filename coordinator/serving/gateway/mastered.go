package gateway

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/serving/mastery"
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
	decided := len(reported) > 0 || len(c.prerequisites) == 0
	for _, m := range reported {
		decided = decided && c.usesStatus(m)
	}
	if decided {
		return nil
	}
	answers, err := seen.answers(0, seen.end())
	if err != nil {
		return err
	}
	skills := c.wantedMasteries()
	wanted := value.NewVocabulary(skills)
	c.evidence = map[string]*mastery.Evidence{}
	for _, a := range answers {
		if k, ok := wanted.Find(a.Skill); ok {
			if c.evidence[skills[k]] == nil {
				c.evidence[skills[k]] = &mastery.Evidence{}
			}
			c.evidence[skills[k]].Add(a.Correct)
		}
	}
	return nil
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

// wasLearned reports whether a skill satisfies a prerequisite. A skill that is due for review still satisfies it, so
// that a holiday does not lock the rest of a course.
func (c *chooser) wasLearned(skill string, m wire.Mastery) bool {
	if c.usesStatus(m) {
		return m.Status != wire.StatusLearning
	}
	return m.P >= c.threshold() && c.isProven(skill)
}

// prerequisiteMasteries returns the mastery of each prerequisite skill. It falls back to P(correct) if the model reports no mastery
// or the student has not practised the skill.
func (c *chooser) prerequisiteMasteries(p []float64, reported map[string]wire.Mastery) map[string]wire.Mastery {
	names := slices.Sorted(maps.Keys(reported))
	met := value.NewVocabulary(names)
	all := map[string]wire.Mastery{}
	for k, skill := range c.prerequisites {
		all[skill] = wire.Mastery{P: p[k]}
		if at, ok := met.Find(skill); ok {
			all[skill] = reported[names[at]]
		}
	}
	return all
}

// unmetPrerequisites returns the prerequisites of a skill that the student has not learned.
func (c *chooser) unmetPrerequisites(skill string, needed map[string]wire.Mastery) (needs []wire.NeededSkill) {
	if c.byPolicy {
		return c.unmetByPolicy(skill, needed)
	}
	for _, before := range c.After[skill] {
		switch m := needed[before]; {
		case m.P < 0:
			needs = append(needs, wire.NeededSkill{Skill: before})
		case c.wasLearned(before, m):
		case c.usesStatus(m):
			needs = append(needs, wire.NeededSkill{Skill: before, Mastery: &m.P, Mastered: wire.NotMastered})
		default:
			needs = append(needs, wire.NeededSkill{Skill: before, Mastery: &m.P, Unproven: !c.isProven(before)})
		}
	}
	slices.SortStableFunc(needs, func(a, b wire.NeededSkill) int { return cmp.Compare(a.Skill, b.Skill) })
	return needs
}
