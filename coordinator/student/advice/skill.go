package advice

import (
	"slices"

	"cohort/coordinator/wire"
)

// maxDoubtful is the probability of knowing below which a prerequisite is checked for a student who is stuck.
const maxDoubtful = 0.98

// skillChoice is the chosen skill.
type skillChoice struct {
	name     string
	purpose  wire.Purpose
	overused string // the skill that was skipped because of MaxConsecutive, if any
	stuckOn  string // the skill that was skipped because the student is stuck on it, if any
}

// bestOptions holds the best allowed skill for each purpose. A name is empty if there is none.
type bestOptions struct {
	open   option // the first skill that needs practice and is not stuck; if possible, one that cannot wait
	stuck  option // the stuck skill that was asked longest ago
	faded  option // the skill that is most urgently due for review
	oldest option // the done skill that was asked longest ago
	// stuckFirst is true if a stuck skill precedes open in the curriculum.
	stuckFirst bool
}

// chooseSkill returns the skill that the student should practise at a time in Unix milliseconds. skills must be in the order of
// the curriculum, and chooseSkill overwrites them.
//
// The skill of the last answer rests if the student is stuck on it, or has answered it maxConsecutive times in a row. A
// skill also rests if it needs a pause. A resting skill is chosen only if all skills rest. If the student is stuck on
// the last skill, a doubtful prerequisite of that skill comes first. Otherwise chooseAmong decides.
func (s *Student) chooseSkill(skills []option, after map[string][]string, maxConsecutive int, now int64) (choice skillChoice) {
	available := skills[:0]
	var resting []option
	var prerequisites []string // of the skill on which the student is stuck
	for _, skill := range skills {
		switch {
		case s.isLast(skill) && skill.isStuck():
			choice.stuckOn = skill.name
			if !skill.isDone() || skill.isRelearning() {
				prerequisites = after[skill.name]
			}
			resting = append(resting, skill)
		case s.isOverused(skill, maxConsecutive):
			choice.overused = skill.name
			resting = append(resting, skill)
		case skill.needsPause:
			resting = append(resting, skill)
		default:
			available = append(available, skill)
		}
	}
	if len(available) == 0 {
		return s.chooseResting(resting, now)
	}

	if prerequisite := findDoubtful(prerequisites, available, now); prerequisite != "" {
		choice.name = prerequisite
		choice.purpose = wire.PurposePrerequisite
		return choice
	}
	wasStuck := choice.stuckOn != ""
	choice.name, choice.purpose = s.chooseAmong(s.bestByPurpose(available, now), wasStuck)
	return choice
}

// chooseResting chooses a skill when every allowed skill should rest. It avoids the skill of the last answer if it can.
func (s *Student) chooseResting(resting []option, now int64) (choice skillChoice) {
	if others := without(resting, s.isLast); len(others) > 0 {
		resting = others
	}
	choice.name, choice.purpose = s.chooseAmong(s.bestByPurpose(resting, now), false)
	return choice
}

// findDoubtful returns the available prerequisite that the student is least likely to know. It returns "" if the
// student knows every available prerequisite with a probability of at least maxDoubtful. It leaves a lapsed prerequisite to
// the reviews, which cannot crowd out new work.
func findDoubtful(prerequisites []string, available []option, now int64) (weakest string) {
	lowest := maxDoubtful
	for _, prerequisite := range prerequisites {
		k := slices.IndexFunc(available, func(skill option) bool { return skill.name == prerequisite })
		if k < 0 || available[k].isNew() || available[k].hasLapsed() {
			continue
		}
		if known := available[k].opinion.belief.KnownAt(now); known < lowest {
			weakest = prerequisite
			lowest = known
		}
	}
	return weakest
}

// bestByPurpose returns the best candidate for each purpose. skills must be in the order of the curriculum.
func (s *Student) bestByPurpose(skills []option, now int64) (best bestOptions) {
	for _, skill := range skills {
		if skill.isDueAt(now) && (!best.faded.exists() || skill.retentionAt(now) < best.faded.retentionAt(now)) {
			best.faded = skill
		}
		switch {
		case !s.needsPractice(skill, now) && !skill.isStuck() && !skill.isRelearning():
			if !best.oldest.exists() || skill.isOlderThan(best.oldest) {
				best.oldest = skill
			}
		case skill.isStuck():
			if !best.open.exists() {
				best.stuckFirst = true
			}
			if !best.stuck.exists() || skill.isOlderThan(best.stuck) {
				best.stuck = skill
			}
		case !best.open.exists() || skill.overtakes(best.open):
			best.open = skill
		}
	}
	return best
}

// chooseAmong returns the skill with the most urgent purpose. wasStuck says whether the last answer was on a skill on which
// the student is stuck.
func (s *Student) chooseAmong(best bestOptions, wasStuck bool) (skill string, purpose wire.Purpose) {
	// A stuck skill that precedes the open skill alternates with it. Without an open skill, the stuck skill need not
	// wait.
	isStuckSkillsTurn := !best.open.exists() || (best.stuckFirst && !wasStuck)
	// Reviews take at most every other question, so that a long holiday does not halt the course. They never take the open
	// skill's turn after a stuck skill.
	isReviewsTurn := !s.hasReviewed && (!wasStuck || !best.open.exists())
	switch {
	case best.faded.exists() && isReviewsTurn:
		return best.faded.name, wire.PurposeRefresh
	case best.stuck.exists() && isStuckSkillsTurn:
		return best.stuck.name, wire.PurposeStuck
	case best.open.exists() && best.open.isNew():
		return best.open.name, wire.PurposeStart
	case best.open.hasLapsed():
		return best.open.name, wire.PurposeRefresh
	case best.open.isDone():
		return best.open.name, wire.PurposeExtra
	case best.open.exists():
		return best.open.name, wire.PurposePractice
	case best.faded.exists():
		return best.faded.name, wire.PurposeRefresh
	}
	return best.oldest.name, wire.PurposeReview
}
