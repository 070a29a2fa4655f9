package advice

import (
	"slices"

	"cohort/coordinator/wire"
)

// chooseByTarget chooses the allowed candidate whose P(correct) is nearest to the request's target.
func (c *chooser) chooseByTarget(r *wire.NextReply) {
	var allowed []int
	for k, isAllowed := range c.allowedCandidates() {
		if isAllowed && !c.isUnpredicted(k) {
			allowed = append(allowed, k)
		}
	}

	// A candidate with several skills is overused if any skill is, and learned if all skills are.
	isOverused := make([]bool, len(c.items))
	isLearned := slices.Repeat([]bool{true}, len(c.items))
	for number, skill := range c.options[:c.offered] {
		overused := c.student.isOverused(skill, c.request.MaxConsecutive)
		if overused {
			c.skill.overused = skill.name
		}
		learned := c.isLearned(number)
		for _, k := range c.skills[number].candidates {
			isOverused[k] = isOverused[k] || overused
			isLearned[k] = isLearned[k] && learned
		}
	}

	eligible := c.withoutRecent(allowed, func(k int) bool { return !isLearned[k] && !isOverused[k] })
	r.Considered = len(eligible)
	r.Recent = len(allowed) - len(eligible)
	candidates := c.candidatesOf(eligible)
	candidates.IsOverused = func(k int) bool { return isOverused[eligible[k]] }
	candidates.IsLearned = func(k int) bool { return isLearned[eligible[k]] }
	c.item = candidates.Choose(c.request.Target, c.seed)
	if c.item.Index >= 0 {
		chosen := eligible[c.item.Index]
		r.Next = c.askedQuestion(chosen, c.firstOpenSkill(chosen))
		r.Purpose = wire.PurposeTarget
	}
}

// firstOpenSkill returns the first skill of an allowed candidate that is not blocked.
func (c *chooser) firstOpenSkill(candidate int) string {
	skills := slices.Collect(skillsOf(c.asked[candidate]))
	return skills[slices.IndexFunc(skills, func(skill string) bool { return !c.isBlocked(c.numbers[skill]) })]
}

// withoutRecent removes the candidates that the student was asked recently. If no remaining candidate needs practice, the
// result also has those that need practice and were asked longest ago.
func (c *chooser) withoutRecent(allowed []int, needsPractice func(k int) bool) []int {
	fresh := c.ages.withoutRecent(allowed)
	if slices.ContainsFunc(fresh, needsPractice) {
		return fresh
	}
	repeatable := without(allowed, func(k int) bool { return !needsPractice(k) || c.ages.wasJustAsked(k) })
	return slices.Concat(fresh, c.ages.withoutRecent(repeatable))
}

// isLearned reports whether a choice by target skips a skill, because the model reports it as learned and not due for review.
func (c *chooser) isLearned(skill int) bool {
	if c.request.Target == 0 {
		return false // the weakest skill on a date is chosen, even if it is learned today
	}
	m, isReported := c.masteries[c.skills[skill].key]
	if c.usesStatus(m) {
		return m.Status == wire.StatusLearned
	}
	return isReported && m.P >= c.threshold() && c.options[skill].isProven()
}
