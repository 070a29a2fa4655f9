package itemreport

import (
	"hash/maphash"
	"slices"
	"unsafe"

	"cohort/dataplane/support/capacity"
	"cohort/dataplane/table/value"
)

// Student holds one student's first answers to items. Its methods take the easiness of the items from the counts of the
// training data, and other items count as average. The zero value has no answers.
//
// The lists have no pointers, because the leader caches thousands of students, which the garbage collector would have to scan.
type Student struct {
	skills []answeredSkill // in order of first answer
	odds   []float64       // the skillFit.odds of one skill after another
}

type answeredSkill struct {
	hash             uint64 // of the name
	answers, correct int32
}

var skillSeed = maphash.MakeSeed() //nolint:gochecknoglobals // constant within a process, which the hashes never leave

// openSkill returns a skill's index, and the end of its part of s.odds. It adds the skill if it is new.
func (s *Student) openSkill(name string) (index, end int) {
	hash := maphash.String(skillSeed, name)
	end = len(s.odds)
	for k, skill := range slices.Backward(s.skills) {
		if skill.hash == hash {
			return k, end
		}
		end -= int(skill.answers)
	}
	s.skills = append(s.skills, answeredSkill{hash: hash})
	return len(s.skills) - 1, len(s.odds)
}

// Add adds the student's first answer to an item.
func (s *Student) Add(trained *Counts, a Answer) {
	k, end := s.openSkill(a.Skill)
	s.odds = slices.Insert(s.odds, end, oddsOfError(trained.easinessOf(a.Item)))
	s.skills[k].answers++
	if a.Correct {
		s.skills[k].correct++
	}
}

// Abilities returns the student's ability at each of the given answers, which must have been added. See Response.Ability.
func (s *Student) Abilities(trained *Counts, answers []Answer) []float32 {
	if len(answers) == 0 {
		return nil
	}
	fits := make([]skillFit, len(s.skills))
	odds := s.odds
	for k, skill := range s.skills {
		fits[k] = skillFit{odds: odds[:skill.answers], correct: float64(skill.correct)}
		odds = odds[skill.answers:]
	}
	general := fitSkills(fits)
	abilities := make([]float32, len(answers))
	for k, a := range answers {
		skill, _ := s.openSkill(a.Skill)
		abilities[k] = fits[skill].abilityWithout(general, trained.easinessOf(a.Item), a.Correct)
	}
	return abilities
}

// Trim frees unused memory.
func (s *Student) Trim() {
	s.skills = capacity.Trim(s.skills)
	s.odds = capacity.Trim(s.odds)
}

// Bytes returns the approximate memory usage.
func (s *Student) Bytes() int {
	return cap(s.skills)*int(unsafe.Sizeof(answeredSkill{})) + 8*cap(s.odds)
}

func (c *Counts) easinessOf(item string) float32 {
	if known := c.Items[value.ID(item)]; known != nil {
		return known.Easiness
	}
	return c.Easiness
}
