package advice

import (
	"cmp"
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// The methods in this file take skills as indexes in Query.skills.

// meetsPrerequisite reports whether a skill lets the student move on to the skills that need it. Unless the request sets a
// threshold, that is true of a done skill. With a version that does not confirm progress, it is also true of a learned skill.
func (c *chooser) meetsPrerequisite(skill int) bool {
	if c.request.Mastered == 0 {
		isDone := c.options[skill].isDone()
		if isDone || c.model.ConfirmsProgress {
			return isDone
		}
	}
	m := c.masteryOf(skill)
	if c.usesStatus(m) {
		return m.Status != wire.StatusLearning
	}
	return c.byTarget && m.P >= c.threshold() && c.options[skill].isProven()
}

// masteryOf returns the mastery of a prerequisite. If the model reports none, it has only the skill's P(correct), which is
// negative if the model cannot predict it.
func (c *chooser) masteryOf(skill int) wire.Mastery {
	listed := &c.skills[skill]
	if m, isReported := c.masteries[listed.key]; isReported {
		return m
	}
	if c.isUnpredicted(listed.asked) {
		return wire.Mastery{P: -1}
	}
	return wire.Mastery{P: c.chanceOf(listed.asked)}
}

// usesStatus reports whether m.Status decides if a skill is learned. Otherwise m.P is compared with the threshold.
func (c *chooser) usesStatus(m wire.Mastery) bool { return c.request.Mastered == 0 && m.Status != "" }

func (c *chooser) threshold() float64 { return cmp.Or(c.request.Mastered, mastery.DefaultThreshold) }

func (c *chooser) isBlocked(skill int) bool {
	return slices.ContainsFunc(c.skills[skill].needs, func(need int) bool { return !c.isMet[need] })
}

// awaitsRelearning reports whether the student is relearning a prerequisite that can be asked. The skill is not blocked, but
// other questions come first.
func (c *chooser) awaitsRelearning(skill int) bool {
	return slices.ContainsFunc(c.skills[skill].needs, func(need int) bool {
		return need < c.offered && c.options[need].isRelearning() && !c.isBlocked(need)
	})
}

// allowedCandidates reports for each candidate whether it may be asked, which means that none of its skills is blocked. An open
// prerequisite that has no such candidate keeps all of its candidates, because they would otherwise block themselves.
func (c *chooser) allowedCandidates() []bool {
	isAllowed := slices.Repeat([]bool{true}, len(c.items))
	setAllowed := func(skill int, allowed bool) {
		for _, k := range c.skills[skill].candidates {
			isAllowed[k] = allowed
		}
	}
	for skill := range c.offered {
		if c.isBlocked(skill) {
			setAllowed(skill, false)
		}
	}
	for skill := range c.offered {
		isOpenPrerequisite := c.skills[skill].isPrerequisite() && !c.isMet[skill] && !c.isBlocked(skill)
		if isOpenPrerequisite && !slices.ContainsFunc(c.skills[skill].candidates, func(k int) bool { return isAllowed[k] }) {
			setAllowed(skill, true)
		}
	}
	return isAllowed
}

// blockedSkills returns the candidates' skills that have unmet prerequisites.
func (c *chooser) blockedSkills() (blocked []wire.BlockedSkill) {
	for skill := range c.offered {
		var needs []wire.NeededSkill
		for _, need := range c.skills[skill].needs {
			if !c.isMet[need] {
				needs = append(needs, c.describeNeed(need))
			}
		}
		if len(needs) > 0 {
			blocked = append(blocked, wire.BlockedSkill{Skill: c.skills[skill].name, Needs: needs})
		}
	}
	return blocked
}

// describeNeed describes an unmet prerequisite.
func (c *chooser) describeNeed(skill int) wire.NeededSkill {
	need := wire.NeededSkill{Skill: c.skills[skill].name}
	if !c.byTarget {
		need.Known = new(c.student.record.Known(need.Skill, c.now))
	}
	m := c.masteryOf(skill)
	if m.P < 0 {
		return need
	}
	need.Mastery = new(m.P)
	if c.usesStatus(m) {
		need.Mastered = wire.NotMastered
		return need
	}
	mustBeDone := !c.byTarget || (c.request.Mastered == 0 && c.model.ConfirmsProgress)
	need.Unproven = mustBeDone || !c.options[skill].isProven()
	return need
}

// findCycle returns a cycle of unmet prerequisites that blocks a candidate, or nil. It searches depth first.
func (c *chooser) findCycle() (names []string) {
	wasEntered := make([]bool, len(c.skills))
	wasLeft := make([]bool, len(c.skills))
	var path []string
	var visit func(skill int) (hasCycle bool)
	visit = func(skill int) bool {
		name := c.skills[skill].name
		if wasLeft[skill] || c.isMet[skill] {
			return false
		}
		if wasEntered[skill] {
			path = path[slices.Index(path, name):]
			return true
		}
		wasEntered[skill] = true
		path = append(path, name)
		if slices.ContainsFunc(c.skills[skill].needs, visit) {
			return true
		}
		path = path[:len(path)-1]
		wasLeft[skill] = true
		return false
	}
	for skill := range c.offered {
		if visit(skill) {
			return path
		}
	}
	return nil
}
