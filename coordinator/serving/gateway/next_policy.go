package gateway

import (
	"fmt"
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// followsPolicy reports whether a request leaves the choice to the policy of package advice. It does so if it sets no
// target, date or mastery threshold. Otherwise the question nearest to the request's target is chosen.
func followsPolicy(q wire.NextRequest) bool { return q.Target == 0 && q.At == "" && q.Mastered == 0 }

// decide lets the policy choose among the allowed questions, and stores the result in r.
func (c *chooser) decide(r *wire.NextReply, allowed []wire.AskedQuestion) {
	c.decision = c.student.Choose(advice.Request{
		Questions:      allowed,
		After:          c.After,
		MaxConsecutive: c.MaxConsecutive,
		Now:            c.now,
		Recent:         c.recent,
		Seed:           c.seed,
	})
	r.Next = c.decision.Question
	r.Recent = c.decision.Skipped
	r.Considered = len(allowed) - r.Recent
	if r.Next != nil {
		r.Known = new(c.student.Known(r.Next.Skill, c.now))
	}
}

// unmetByPolicy returns the unmet prerequisites of a skill for a request that follows the policy. A prerequisite is met
// if the policy lets the student move on from it, or if the model reports it as learned or due for review.
func (c *chooser) unmetByPolicy(skill string, masteries map[string]wire.Mastery) (unmet []wire.NeededSkill) {
	for _, prerequisite := range c.After[skill] {
		m := masteries[prerequisite]
		hasLearnedStatus := m.Status != "" && m.Status != wire.StatusLearning
		if c.student.IsDone(prerequisite) || hasLearnedStatus {
			continue
		}
		need := wire.NeededSkill{Skill: prerequisite, Known: new(c.student.Known(prerequisite, c.now))}
		switch {
		case m.P < 0: // the model does not know the skill, so there is no mastery to report
		case m.Status != "":
			need.Mastery = &m.P
			need.Mastered = wire.NotMastered
		default:
			need.Mastery = &m.P
			need.Unproven = true
		}
		unmet = append(unmet, need)
	}
	return unmet
}

// explainDecision returns the sentences that explain the policy's choice.
func explainDecision(r *wire.NextReply, c *chooser) (sentences []string) {
	d := &c.decision
	sentences = append(sentences, explainPurpose(d.SkillChoice, *r.Known))
	if d.StuckOn != "" && d.Purpose != advice.Prerequisite {
		sentences = append(sentences, fmt.Sprintf("The student is stuck on skill %s, so another question comes first.", d.StuckOn))
	}
	if d.Overused != "" {
		sentences = append(sentences, explainOveruse(d.Overused, c.MaxConsecutive))
	}
	if d.Items.Compared > 1 {
		sentences = append(sentences, fmt.Sprintf("Of %s on the skill, this item is closest to the target of %.2f, with a predicted probability of a correct answer of %.2f.",
			formatCount(d.Items.Compared, "eligible question"), r.Target, r.Next.P))
	}
	return sentences
}

// explainPurpose returns the sentence that says why the policy chose a skill. known is the probability that the student
// knows the skill.
func explainPurpose(choice advice.SkillChoice, known float64) string {
	var text string
	switch choice.Purpose {
	case advice.Start:
		return fmt.Sprintf("Skill %s is the next new skill.", choice.Skill)
	case advice.Practise:
		text = fmt.Sprintf("Skill %s needs more practice", choice.Skill)
	case advice.Retry:
		text = fmt.Sprintf("The student is stuck on skill %s, which needs more practice", choice.Skill)
	case advice.Prerequisite:
		text = fmt.Sprintf("The student is stuck on skill %s, so its prerequisite %s is checked", choice.StuckOn, choice.Skill)
	case advice.Refresh:
		text = fmt.Sprintf("Skill %s needs a review after a pause", choice.Skill)
	case advice.Review:
		text = fmt.Sprintf("No other skill needs practice now, so skill %s, which was practised longest ago, is reviewed", choice.Skill)
	}
	return fmt.Sprintf("%s: the probability that the student knows it is %.2f.", text, known)
}

// recommendSkill returns the skill for the "next" field of a knowledge state, or "" if skills is empty. skills must be
// in the order of the curriculum. now is in Unix milliseconds; 0 means just after the last answer.
func recommendSkill(student *advice.Student, skills []string, now int64) string {
	if now == 0 {
		now = student.LastTime()
	}
	choice := student.ChooseSkill(advice.SkillRequest{Skills: skills, MaxConsecutive: advice.MaxConsecutive, Now: now})
	return choice.Skill
}

// skillsToRecommend returns the skills from which the "next" field is chosen. These are normally the skills that the
// course teaches. A model without a vocabulary teaches none, so the result is the skills that the student has
// practised. The result is empty if the version's manifest is not available.
func skillsToRecommend(student *advice.Student, scope *attempts.Scope) []string {
	taught := student.Course().Taught()
	isManifestMissing := scope.Skills() == nil
	if len(taught) > 0 || isManifestMissing {
		return taught
	}
	return student.Practised()
}

// stuckAmong returns those of the skills on which the student is stuck.
func stuckAmong(student *advice.Student, skills []string) []string {
	return slices.DeleteFunc(slices.Clone(skills), func(skill string) bool { return !student.IsStuck(skill) })
}

// recentItems returns the items of the student's recent answers.
func (t *timeline) recentItems() (advice.Recent, error) {
	end := t.end()
	answers, err := t.answers(end-min(end, advice.RecentAnswers), end)
	if err != nil {
		return nil, err
	}
	items := make([]string, len(answers))
	for k := range answers {
		items[k] = answers[k].Item
	}
	return advice.RecentOf(items), nil
}
