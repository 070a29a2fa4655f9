package advice

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"cohort/coordinator/wire"
)

// The times in this file are in Unix milliseconds, and 0 means just after the student's last answer.

// Recommend returns the skill for the field "next" of a knowledge state, without its P(correct). It returns nil if there is no
// skill to choose.
//
// No request says what the student is meant to learn, so the student's own skills come first, from the latest backwards. The
// course's new skills follow, from the place of the latest skill on. A skill outside the model's vocabulary may be misspelt, so
// it is recommended only during the student's work on it, and only if predictsUnknown is true.
func (s *Student) Recommend(predictsUnknown bool, now int64) *wire.Advice {
	practised := s.record.Skills()
	skills := make([]option, 0, len(practised)+1)
	for k := range s.latestFirst() {
		skill := option{progress: &practised[k], opinion: &s.opinions[k]}
		skill.skillName = skillName{name: skill.progress.Name, key: skill.progress.Key}
		index, isKnown := s.course.skills.Find(skill.name)
		if isKnown {
			skill.name = s.course.names[index]
		}
		isCurrent := predictsUnknown && s.answersSince(skill) < currentSpan
		if !skill.progress.IsCombination && (isKnown || isCurrent || len(s.course.names) == 0) {
			skills = append(skills, skill)
		}
	}
	if next := s.nextNewSkill(skills); next.exists() {
		skills = append(skills, next)
	}
	return s.recommend(skills, now)
}

// latestFirst yields the indexes of the student's skills, from the latest first try backwards. Ties are in order of key.
func (s *Student) latestFirst() iter.Seq[uint32] {
	order := make([]uint64, len(s.opinions)) // numbers sort several times as fast as options
	for k := range s.opinions {
		age := uint64(math.MaxInt32 - s.opinions[k].position)
		order[k] = age<<32 | uint64(k)
	}
	slices.Sort(order)
	return func(yield func(uint32) bool) {
		for _, ageAndIndex := range order {
			if !yield(uint32(ageAndIndex)) {
				return
			}
		}
	}
}

// nextNewSkill returns the course's first new skill after the first of the practised skills.
func (s *Student) nextNewSkill(practised []option) option {
	taught := s.course.taught
	start := 0
	if len(practised) > 0 {
		start = 1 + slices.IndexFunc(taught, func(skill skillName) bool { return skill.key == practised[0].key })
	}
	for k := range taught {
		if skill := s.optionOf(taught[(start+k)%len(taught)]); skill.isNew() {
			return skill
		}
	}
	return option{}
}

// RecommendAmong is like Recommend, but chooses among the given skills, in curriculum order. See wire.NextRequest for ordered.
func (s *Student) RecommendAmong(names []string, ordered bool, now int64) *wire.Advice {
	skills := s.optionsOf(names)
	for k := range skills {
		skills[k].canWait = s.canWait(skills[k])
	}
	if !ordered {
		s.course.sort(skills)
	}
	return s.recommend(skills, now)
}

func (s *Student) recommend(skills []option, now int64) *wire.Advice {
	if len(skills) == 0 {
		return nil
	}
	choice := s.chooseSkill(skills, nil, MaxConsecutive, cmp.Or(now, s.record.LastDate()))
	return &wire.Advice{Skill: choice.name, Purpose: choice.purpose}
}

// Reviews returns the skills that are due for review, the most urgent first. Unless only is empty, it limits the skills and
// gives their spelling.
func (s *Student) Reviews(only []string, now int64) (names []string) {
	now = cmp.Or(now, s.record.LastDate())
	faded := slices.DeleteFunc(s.practisedAmong(only), func(o option) bool { return !o.isDueAt(now) })
	slices.SortStableFunc(faded, func(a, b option) int { return cmp.Compare(a.retentionAt(now), b.retentionAt(now)) })
	for _, skill := range faded {
		names = append(names, skill.name)
	}
	return names
}

func (s *Student) optionsOf(names []string) []option {
	skills := make([]option, len(names))
	for k, name := range names {
		skills[k] = s.optionOf(nameOf(name))
	}
	return skills
}

// practisedAmong returns those of the named skills that the student has practised. Without names, it returns all of them.
func (s *Student) practisedAmong(names []string) []option {
	if len(names) == 0 {
		return s.practised()
	}
	return slices.DeleteFunc(s.optionsOf(names), option.isNew)
}
