package advice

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
func (s *Student) ChooseSkill(r SkillRequest) SkillChoice {
	var choice SkillChoice
	var available, resting []option
	for _, name := range r.Skills {
		o := option{name, s.find(name)}
		isLast := o.record != nil && o.record.key == s.last
		switch {
		case isLast && o.record.isStuck():
			choice.StuckOn = name
		case isLast && s.run >= r.MaxConsecutive:
			choice.Overused = name
		case r.NeedsPause == nil || !r.NeedsPause(name):
			available = append(available, o)
			continue
		}
		resting = append(resting, o)
	}
	if len(available) == 0 {
		return s.chooseResting(resting, r.Now)
	}
	if needed := s.findDoubtful(r.After[choice.StuckOn], available, r.Now); needed != "" {
		choice.Skill = needed
		choice.Purpose = Prerequisite
		return choice
	}
	choice.Skill, choice.Purpose = s.chooseAmong(bestByPurpose(available, r.Now), choice.StuckOn != "")
	return choice
}

// chooseResting chooses if every allowed skill should rest. It avoids the skill of the last answer if it can.
func (s *Student) chooseResting(resting []option, now int64) (choice SkillChoice) {
	var others []option
	for _, o := range resting {
		if o.record == nil || o.record.key != s.last {
			others = append(others, o)
		}
	}
	if len(others) == 0 {
		others = resting
	}
	choice.Skill, choice.Purpose = s.chooseAmong(bestByPurpose(others, now), false)
	return choice
}

// findDoubtful returns the available prerequisite that the student is least likely to know, or "" if there is no doubt.
func (s *Student) findDoubtful(prerequisites []string, available []option, now int64) (weakest string) {
	lowest := maxDoubtful
	for _, needed := range prerequisites {
		known := s.Known(needed, now)
		for _, o := range available {
			if o.name == needed && known < lowest {
				weakest = needed
				lowest = known
			}
		}
	}
	return weakest
}

// bestByPurpose returns the best of the skills for each purpose.
func bestByPurpose(all []option, now int64) (best options) {
	lowest := reopenBelow
	for _, o := range all {
		switch {
		case o.record != nil && o.record.isDone:
			if known := o.record.KnownAt(now); known < lowest {
				best.faded = o
				lowest = known
			}
			if best.oldest.name == "" || o.isOlderThan(best.oldest) {
				best.oldest = o
			}
		case o.record != nil && o.record.isStuck():
			best.stuckFirst = best.stuckFirst || best.open.name == ""
			if best.stuck.name == "" || o.isOlderThan(best.stuck) {
				best.stuck = o
			}
		case best.open.name == "":
			best.open = o
		}
	}
	return best
}

func (o option) isOlderThan(other option) bool { return o.record.position < other.record.position }

// chooseAmong ranks the purposes. wasStuck says whether the last answer was on a skill on which the student is stuck.
func (s *Student) chooseAmong(best options, wasStuck bool) (skill string, purpose Purpose) {
	hasFaded := best.faded.name != ""
	switch {
	case hasFaded && !s.hasReviewed: // at most every other question, so that a long holiday does not halt the course
		return best.faded.name, Refresh
	case best.stuck.name != "" && (best.open.name == "" || (best.stuckFirst && !wasStuck)):
		return best.stuck.name, Retry
	case best.open.name != "" && best.open.record == nil:
		return best.open.name, Start
	case best.open.name != "":
		return best.open.name, Practise
	case hasFaded:
		return best.faded.name, Refresh
	}
	return best.oldest.name, Review
}
