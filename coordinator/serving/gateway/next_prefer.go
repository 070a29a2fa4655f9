package gateway

import (
	"maps"
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// listedSkills returns the distinct skills of the request's questions, sorted.
func (c *chooser) listedSkills() []string {
	listed := map[string]bool{}
	for _, q := range c.candidates {
		listed[q.Skill] = true
	}
	return slices.Sorted(maps.Keys(listed))
}

// wantedMasteries returns the skills whose mastery is needed to choose a question. These always include the
// prerequisites. pickNearest also needs the candidates' skills if there are several, so that it can skip the learned
// skills. The result is never nil, because nil would ask the replica for all skills.
func (c *chooser) wantedMasteries() []string {
	if c.byPolicy {
		return c.prerequisites
	}
	if listed := c.listedSkills(); len(listed) > 1 {
		return append(listed, c.prerequisites...)
	}
	return c.prerequisites
}

// findOverusedSkill sets c.overused if the student's last MaxConsecutive answers were all on one skill of the request.
func (c *chooser) findOverusedSkill(seen *timeline) error {
	skill, err := seen.repeatedSkill(c.MaxConsecutive)
	c.overused = findAmong(c.listedSkills(), skill)
	return err
}

// findAmong returns a name as it is spelled in a list, or "" if the list does not contain the name.
func findAmong(names []string, name string) string {
	if name == "" {
		return ""
	}
	if k, ok := value.NewVocabulary(names).Find(name); ok {
		return names[k]
	}
	return ""
}

// repeatedSkill returns the skill of the student's last n answers, or "" if they are not all on one skill.
func (t *timeline) repeatedSkill(n int) (string, error) {
	end := t.end()
	if end < uint64(n) {
		return "", nil
	}
	answers, err := t.answers(end-uint64(n), end)
	if err != nil {
		return "", err
	}
	skill := value.WithoutDecimals(answers[0].Skill)
	isOnOtherSkill := func(a attempts.Answer) bool { return value.WithoutDecimals(a.Skill) != skill }
	if slices.ContainsFunc(answers, isOnOtherSkill) {
		return "", nil
	}
	return answers[0].Skill, nil
}

// pickNearest chooses the allowed question whose P(correct) is nearest to the target, and stores the result in r.
func (c *chooser) pickNearest(r *wire.NextReply, allowed []wire.AskedQuestion, reported map[string]wire.Mastery) {
	learned := c.learnedSkills(reported)
	eligible := c.withoutRecent(allowed, learned)
	r.Considered = len(eligible)
	r.Recent = len(allowed) - len(eligible)

	candidates := advice.Candidates{
		Len:        len(eligible),
		P:          func(k int) float64 { return eligible[k].P },
		Question:   func(k int) wire.Question { return eligible[k].Question },
		IsOverused: func(k int) bool { return eligible[k].Skill == c.overused },
		IsLearned:  func(k int) bool { return learned[eligible[k].Skill] },
	}
	c.chosen = candidates.Choose(c.Target, c.seed)
	if c.chosen.Index >= 0 {
		r.Next = &eligible[c.chosen.Index]
	}
}

// withoutRecent removes the questions that the student was asked recently; see advice.Recent.Without. A skill needs
// practice if it is neither learned nor overused. If no remaining question is on such a skill, the result also includes
// the questions on those skills that were asked longest ago.
func (c *chooser) withoutRecent(allowed []wire.AskedQuestion, learned map[string]bool) []wire.AskedQuestion {
	needsPractice := func(q wire.AskedQuestion) bool { return !learned[q.Skill] && q.Skill != c.overused }
	fresh := c.recent.Without(allowed)
	if slices.ContainsFunc(fresh, needsPractice) {
		return fresh
	}

	repeatable := slices.DeleteFunc(slices.Clone(allowed), func(q wire.AskedQuestion) bool {
		return !needsPractice(q) || c.recent.WasJustAsked(q)
	})
	oldest := c.recent.Without(repeatable)
	return slices.Concat(fresh, oldest)
}

// learnedSkills reports, for each of the candidates' skills, whether it is learned and not due for review. A skill
// without a reported mastery has no entry.
func (c *chooser) learnedSkills(reported map[string]wire.Mastery) map[string]bool {
	if c.At != "" && c.Target == 0 {
		return nil // with a date and no target, the weakest skill on that date is chosen, even if it is learned today
	}
	names := slices.Sorted(maps.Keys(reported))
	practised := value.NewVocabulary(names) // also finds other spellings of a name
	learned := map[string]bool{}
	for _, skill := range c.listedSkills() {
		index, ok := practised.Find(skill)
		if !ok {
			continue
		}
		m := reported[names[index]]
		if c.usesStatus(m) {
			learned[skill] = m.Status == wire.StatusLearned
		} else {
			learned[skill] = c.wasLearned(skill, m)
		}
	}
	return learned
}
