package gateway

import (
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// listedSkills returns the distinct skills of the request's questions, sorted.
func (c *choice) listedSkills() []string {
	listed := map[string]bool{}
	for _, q := range c.questions {
		listed[q.Skill] = true
	}
	return slices.Sorted(maps.Keys(listed))
}

// wantedMasteries returns the skills whose mastery the choice depends on. The result is never nil.
func (c *choice) wantedMasteries() []string {
	if listed := c.listedSkills(); len(listed) > 1 {
		return append(listed, c.needed...)
	}
	return c.needed
}

// findRun sets c.overused if the student's last MaxConsecutive answers were all on one skill of the request.
func (c *choice) findRun(seen *timeline) error {
	end, limit := seen.end(), uint64(c.MaxConsecutive)
	if end < limit {
		return nil
	}
	answers, err := seen.answers(end-limit, end)
	if err != nil {
		return err
	}
	listed := c.listedSkills()
	vocabulary, run := value.NewVocabulary(listed), -1
	for k := range answers {
		skill, ok := vocabulary.Find(answers[k].Skill)
		if !ok || k > 0 && skill != run {
			return nil
		}
		run = skill
	}
	c.overused = listed[run]
	return nil
}

// pick returns the question that is nearest to the target, or nil if there is none. While other questions remain, it passes
// over the overused skill first, and then over mastered skills.
func (c *choice) pick(open []wire.AskedQuestion, shown map[string]wire.Mastery) *wire.AskedQuestion {
	mastered := c.masteredSkills(shown)
	afterRun := withoutSkills(open, func(skill string) bool { return skill == c.overused })
	preferred := withoutSkills(afterRun, func(skill string) bool { return mastered[skill] })
	c.compared = len(open)
	chosen := c.nearest(open)
	if chosen == nil || slices.Contains(preferred, *chosen) {
		return chosen
	}
	c.compared, c.skippedRun, c.skippedMastered = len(preferred), len(open)-len(afterRun), len(afterRun)-len(preferred)
	return c.nearest(preferred)
}

// withoutSkills returns the questions whose skill is not skipped, or all questions if none would remain.
func withoutSkills(all []wire.AskedQuestion, skip func(skill string) bool) []wire.AskedQuestion {
	if rest := slices.DeleteFunc(slices.Clone(all), func(q wire.AskedQuestion) bool { return skip(q.Skill) }); len(rest) > 0 {
		return rest
	}
	return all
}

// masteredSkills returns the skills of the request that the student has practised and mastered. A skill with too few answers is
// not mastered, because it needs more answers to get a verdict.
func (c *choice) masteredSkills(shown map[string]wire.Mastery) map[string]bool {
	if c.At != "" && c.Target == 0 {
		return nil // the request asks for the weakest skill at a date, even if it is mastered today
	}
	names := slices.Sorted(maps.Keys(shown))
	met, mastered := value.NewVocabulary(names), map[string]bool{}
	for _, skill := range c.listedSkills() {
		if at, ok := met.Find(skill); ok {
			m := shown[names[at]]
			mastered[skill] = c.isMastered(m) && (!c.promised || m.Mastered != wire.TooFew)
		}
	}
	return mastered
}
