package advice

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

const (
	// RecentAnswers is how many of a student's last answers count as recent.
	RecentAnswers = 100
	// minItemGap is the number of other questions that come between two questions on one item, if the request has any.
	minItemGap = 2
)

// Recent has, for each item of a student's recent answers, the number of answers that have followed it.
type Recent map[string]int

// RecentOf returns the Recent of a student's last items, oldest first.
func RecentOf(items []string) Recent {
	recent := make(Recent, len(items))
	for k, item := range items {
		if item != "" {
			recent[value.Name(item)] = len(items) - 1 - k
		}
	}
	return recent
}

// WasJustAsked reports whether it is too early to repeat a question. Its item must be normalized with value.Name.
func (r Recent) WasJustAsked(q wire.AskedQuestion) bool {
	age, isRecent := r[q.Item]
	return isRecent && age < minItemGap
}

// Without returns the questions that are not recent. If all are recent, it returns the half that was asked longest ago.
func (r Recent) Without(questions []wire.AskedQuestion) []wire.AskedQuestion {
	var ages []int
	for _, q := range questions {
		if age, isRecent := r[q.Item]; isRecent {
			ages = append(ages, age)
		}
	}
	if len(ages) == 0 {
		return questions
	}

	minAge := RecentAnswers // older than any recent question
	if len(ages) == len(questions) {
		slices.Sort(ages)
		minAge = ages[len(ages)/2] // the median
	}
	return slices.DeleteFunc(slices.Clone(questions), func(q wire.AskedQuestion) bool {
		age, isRecent := r[q.Item]
		return isRecent && age < minAge
	})
}

// Request describes the choice of a question.
type Request struct {
	Questions      []wire.AskedQuestion // the allowed questions, in the order of the client's request
	After          map[string][]string
	MaxConsecutive int
	Now            int64 // Unix milliseconds
	Recent         Recent
	Seed           string // see Seed
}

// Decision is the chosen question, with the facts that explain it.
type Decision struct {
	SkillChoice
	Question *wire.AskedQuestion // nil if no question is allowed
	Items    Choice              // the choice among the skill's items
	Skipped  int                 // number of questions that were not eligible because they are recent
}

// Choose chooses a skill, and then the skill's item whose P(correct) is nearest to Target. It avoids the items that the
// student was asked recently, unless the skill has no others.
func (s *Student) Choose(r Request) (d Decision) {
	skills, bySkill := groupBySkill(r.Questions)
	for _, skill := range skills {
		eligible := r.Recent.Without(bySkill[skill])
		d.Skipped += len(bySkill[skill]) - len(eligible)
		bySkill[skill] = eligible
	}

	s.course.Sort(skills)
	d.SkillChoice = s.ChooseSkill(SkillRequest{
		Skills:         skills,
		After:          r.After,
		MaxConsecutive: r.MaxConsecutive,
		Now:            r.Now,
		NeedsPause:     func(skill string) bool { return len(withoutJustAsked(bySkill[skill], r.Recent)) == 0 },
	})
	if d.Skill == "" {
		return d
	}

	items := bySkill[d.Skill]
	if notJustAsked := withoutJustAsked(items, r.Recent); len(notJustAsked) > 0 {
		items = notJustAsked
	}
	candidates := Candidates{
		Len:      len(items),
		P:        func(k int) float64 { return items[k].P },
		Question: func(k int) wire.Question { return items[k].Question },
	}
	anyQuestion := func(int) bool { return true }
	d.Items = candidates.nearest(Target, r.Seed, anyQuestion)
	d.Question = &items[d.Items.Index]
	return d
}

// withoutJustAsked returns the questions for which recent.WasJustAsked is false. It does not modify questions, and
// copies the slice only if it removes a question.
func withoutJustAsked(questions []wire.AskedQuestion, recent Recent) []wire.AskedQuestion {
	if !slices.ContainsFunc(questions, recent.WasJustAsked) {
		return questions
	}
	return slices.DeleteFunc(slices.Clone(questions), recent.WasJustAsked)
}

// groupBySkill returns the distinct skills in order of first occurrence, and the questions on each.
func groupBySkill(questions []wire.AskedQuestion) (skills []string, bySkill map[string][]wire.AskedQuestion) {
	bySkill = map[string][]wire.AskedQuestion{}
	for len(questions) > 0 {
		// Take the leading run of questions on one skill. Its capacity is limited, so that appending to it makes a copy.
		skill := questions[0].Skill
		n := 1
		for n < len(questions) && questions[n].Skill == skill {
			n++
		}
		run := questions[:n:n]
		questions = questions[n:]

		if earlier, seen := bySkill[skill]; seen {
			bySkill[skill] = append(earlier, run...)
		} else {
			skills = append(skills, skill)
			bySkill[skill] = run // most requests list a skill's items together, and need no copy
		}
	}
	return skills, bySkill
}
