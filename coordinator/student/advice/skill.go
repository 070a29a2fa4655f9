package advice

import "slices"

// Purpose says why a skill was chosen.
type Purpose int

// The purposes.
const (
	Start        Purpose = iota // it is the next skill of the curriculum
	Practise                    // it is the first skill that the student does not know yet
	Retry                       // the student is stuck on it, and has had another question in between
	Prerequisite                // the student is stuck on a skill that needs it
	Refresh                     // the student may have forgotten it
	Review                      // no other skill needs practice, and it was practised longest ago
)

// maxDoubtful is the probability of knowing below which a prerequisite is checked for a student who is stuck.
const maxDoubtful = 0.98

// SkillRequest describes the choice of a skill.
type SkillRequest struct {
	Skills         []string            // the allowed skills, in the order of the curriculum
	After          map[string][]string // prerequisites
	MaxConsecutive int
	Now            int64 // Unix milliseconds
	// NeedsPause reports whether a skill has only items that the student has just answered. It may be nil.
	NeedsPause func(skill string) bool
}

// SkillChoice is the chosen skill.
type SkillChoice struct {
	Skill    string // empty if no skill is allowed
	Purpose  Purpose
	Overused string // the skill that was skipped because of MaxConsecutive, if any
	StuckOn  string // the skill that was skipped because the student is stuck on it, if any
}

// option is an allowed skill. Its record is nil if the student has not practised it.
type option struct {
	name   string
	record *practised
}

// options holds the best allowed skill for each purpose. A name is empty if there is none.
type options struct {
	open   option // the first skill that is neither done nor stuck
	stuck  option // the stuck skill that was asked longest ago
	faded  option // the done skill that a pause has taken furthest below reopenBelow
	oldest option // the done skill that was asked longest ago
	// stuckFirst is true if a stuck skill precedes open in the curriculum.
	stuckFirst bool
}

// ChooseSkill returns the skill that the student should practise next.
//
// The skill of the last answer rests if the student is stuck on it, or has answered it MaxConsecutive times in a row. A
// skill also rests if it needs a pause. A resting skill is chosen only if all skills rest. If the student is stuck on
// the last skill, a doubtful prerequisite of that skill comes first. Otherwise chooseAmong decides.
func (s *Student) ChooseSkill(r SkillRequest) SkillChoice {
	var choice SkillChoice
	var available []option
	var resting []option // skills that should not be asked now
	for _, name := range r.Skills {
		skill := option{name: name, record: s.find(name)}
		isLast := s.isLastSkill(skill)
		switch {
		case isLast && skill.record.isStuck():
			choice.StuckOn = name
			resting = append(resting, skill)
		case isLast && s.run >= r.MaxConsecutive:
			choice.Overused = name
			resting = append(resting, skill)
		case r.NeedsPause != nil && r.NeedsPause(name):
			resting = append(resting, skill)
		default:
			available = append(available, skill)
		}
	}
	if len(available) == 0 {
		return s.chooseResting(resting, r.Now)
	}

	if prerequisite := s.findDoubtful(r.After[choice.StuckOn], available, r.Now); prerequisite != "" {
		choice.Skill = prerequisite
		choice.Purpose = Prerequisite
		return choice
	}
	wasStuck := choice.StuckOn != ""
	choice.Skill, choice.Purpose = s.chooseAmong(bestByPurpose(available, r.Now), wasStuck)
	return choice
}

// isLastSkill reports whether the student's last answer was on a skill.
func (s *Student) isLastSkill(skill option) bool {
	return skill.record != nil && skill.record.key == s.last
}

// chooseResting chooses a skill when every allowed skill should rest. It avoids the skill of the last answer if it can.
func (s *Student) chooseResting(resting []option, now int64) (choice SkillChoice) {
	var others []option
	for _, skill := range resting {
		if !s.isLastSkill(skill) {
			others = append(others, skill)
		}
	}
	if len(others) == 0 {
		others = resting
	}
	choice.Skill, choice.Purpose = s.chooseAmong(bestByPurpose(others, now), false)
	return choice
}

// findDoubtful returns the available prerequisite that the student is least likely to know. It returns "" if the
// student knows every available prerequisite with a probability of at least maxDoubtful.
func (s *Student) findDoubtful(prerequisites []string, available []option, now int64) (weakest string) {
	lowest := maxDoubtful
	for _, prerequisite := range prerequisites {
		known := s.Known(prerequisite, now)
		isAvailable := slices.ContainsFunc(available, func(skill option) bool { return skill.name == prerequisite })
		if isAvailable && known < lowest {
			weakest = prerequisite
			lowest = known
		}
	}
	return weakest
}

// bestByPurpose returns the best candidate for each purpose; see the fields of options. skills must be in the order of
// the curriculum.
func bestByPurpose(skills []option, now int64) (best options) {
	lowestKnown := reopenBelow
	for _, skill := range skills {
		isPractised := skill.record != nil
		switch {
		case isPractised && skill.record.isDone:
			if known := skill.record.KnownAt(now); known < lowestKnown {
				best.faded = skill
				lowestKnown = known
			}
			if !best.oldest.exists() || skill.isOlderThan(best.oldest) {
				best.oldest = skill
			}
		case isPractised && skill.record.isStuck():
			if !best.open.exists() {
				best.stuckFirst = true
			}
			if !best.stuck.exists() || skill.isOlderThan(best.stuck) {
				best.stuck = skill
			}
		case !best.open.exists():
			best.open = skill
		}
	}
	return best
}

func (o option) exists() bool { return o.name != "" }

// isOlderThan reports whether the last answer on o precedes the last answer on other. Both skills must be practised.
func (o option) isOlderThan(other option) bool { return o.record.position < other.record.position }

// chooseAmong returns the skill with the most urgent purpose. wasStuck says whether the last answer was on a skill on which
// the student is stuck.
func (s *Student) chooseAmong(best options, wasStuck bool) (skill string, purpose Purpose) {
	// A stuck skill that precedes the open skill alternates with it. Without an open skill, the stuck skill need not
	// wait.
	isStuckSkillsTurn := !best.open.exists() || (best.stuckFirst && !wasStuck)
	switch {
	case best.faded.exists() && !s.hasReviewed: // at most every other question, so that a long holiday does not halt the course
		return best.faded.name, Refresh
	case best.stuck.exists() && isStuckSkillsTurn:
		return best.stuck.name, Retry
	case best.open.exists() && best.open.record == nil:
		return best.open.name, Start
	case best.open.exists():
		return best.open.name, Practise
	case best.faded.exists():
		return best.faded.name, Refresh
	}
	return best.oldest.name, Review
}
