package itemreport

import (
	"slices"
	"sort"
	"strings"
	"unsafe"

	"cohort/dataplane/support/capacity"
	"cohort/dataplane/table/value"
)

// Student holds one student's first answers to items. Its methods take the easiness of the items from the counts of the
// training data, and other items count as average. The zero value has no answers.
type Student struct {
	names  []string   // of the skills, sorted
	skills []skillFit // one for each name
}

// Add adds the student's first answer to an item.
func (s *Student) Add(trained *Counts, a Answer) {
	k, found := slices.BinarySearch(s.names, a.Skill)
	if !found {
		s.names = slices.Insert(s.names, k, strings.Clone(a.Skill))
		s.skills = slices.Insert(s.skills, k, skillFit{})
	}
	s.skills[k].add(trained.easinessOf(a.Item), a.Correct)
}

// Abilities returns the student's ability at each of the given answers, which must have been added. See Response.Ability.
func (s *Student) Abilities(trained *Counts, answers []Answer) []float32 {
	if len(answers) == 0 {
		return nil
	}
	general := fitSkills(s.skills)
	abilities := make([]float32, len(answers))
	for k, a := range answers {
		skill := &s.skills[sort.SearchStrings(s.names, a.Skill)]
		abilities[k] = skill.abilityWithout(general, trained.easinessOf(a.Item), a.Correct)
	}
	return abilities
}

// Trim frees unused memory.
func (s *Student) Trim() {
	s.names = capacity.Trim(s.names)
	s.skills = capacity.Trim(s.skills)
	for k := range s.skills {
		s.skills[k].odds = capacity.Trim(s.skills[k].odds)
	}
}

// Bytes returns the approximate memory usage.
func (s *Student) Bytes() int {
	size := cap(s.names)*int(unsafe.Sizeof("")) + cap(s.skills)*int(unsafe.Sizeof(skillFit{}))
	for k := range s.skills {
		size += len(s.names[k]) + 8*cap(s.skills[k].odds)
	}
	return size
}

func (c *Counts) easinessOf(item string) float32 {
	if known := c.Items[value.ID(item)]; known != nil {
		return known.Easiness
	}
	return c.Easiness
}
