package advice

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// Query is a request for the next question, with its defaults and indexes. It is immutable, and serves any student.
type Query struct {
	request  wire.NextRequest
	byTarget bool // the request sets a target, a date or a mastery threshold

	asked         []wire.Question // see Questions
	items         []uint64        // hashItem of each candidate
	skills        []listedSkill   // first the candidates' skills, in the order of the request
	offered       int             // number of the candidates' skills
	numbers       map[string]int  // index in skills, by name
	prerequisites []string        // sorted; never nil
}

// listedSkill is a skill that a request names.
type listedSkill struct {
	skillName
	candidates []int // indexes in Query.asked
	needs      []int // the prerequisites, as indexes in Query.skills
	asked      int   // for a prerequisite, the index of its own question in Query.asked; otherwise 0
}

func (s *listedSkill) isPrerequisite() bool { return s.asked != 0 }

// NewQuery prepares a request, which must be valid and have normalised names.
func NewQuery(r wire.NextRequest) *Query {
	q := &Query{request: r, byTarget: r.Target != 0 || r.At != "" || r.Mastered != 0, prerequisites: []string{}}
	q.request.MaxConsecutive = cmp.Or(r.MaxConsecutive, MaxConsecutive)
	if r.At == "" { // with a date, the target 0 selects the lowest P(correct)
		q.request.Target = cmp.Or(r.Target, Target)
	}

	q.numbers = make(map[string]int, len(r.Skills))
	q.skills = make([]listedSkill, 0, len(r.Skills))
	q.asked = make([]wire.Question, 0, len(r.Items)+len(r.Skills)+len(r.After))
	q.asked = append(q.asked, r.Items...)
	for _, skill := range r.Skills {
		q.asked = append(q.asked, wire.Question{Skill: skill})
	}
	q.indexCandidates()
	q.indexPrerequisites()
	return q
}

// Questions returns the questions that a model must predict: the candidates, and then the skills that occur in the
// prerequisites. The caller must not change the result.
func (q *Query) Questions() []wire.Question { return q.asked }

// Masteries returns the skills whose mastery a model must report. The result is never nil, which would mean all skills.
func (q *Query) Masteries() []string {
	if !q.byTarget || q.offered == 1 {
		return q.prerequisites
	}
	return slices.Sorted(maps.Keys(q.numbers))
}

// skillsOf yields the skills of a question.
func skillsOf(q wire.Question) iter.Seq[string] {
	return func(yield func(string) bool) {
		if q.Skills == "" {
			yield(q.Skill)
			return
		}
		for _, name := range q.Skills.Names() {
			if !yield(name) {
				return
			}
		}
	}
}

// list returns the index of a skill in q.skills, and adds the skill if it is new.
func (q *Query) list(skill string) int {
	number, isListed := q.numbers[skill]
	if !isListed {
		number = len(q.skills)
		q.numbers[skill] = number
		q.skills = append(q.skills, listedSkill{skillName: nameOf(skill)})
	}
	return number
}

func (q *Query) indexCandidates() {
	q.items = make([]uint64, len(q.asked))
	hasLists := false
	for k, question := range q.asked {
		q.items[k] = hashItem(question.Item)
		hasLists = hasLists || question.Skills != ""
		for skill := range skillsOf(question) {
			number := q.list(skill)
			q.skills[number].candidates = append(q.skills[number].candidates, k)
		}
	}
	q.offered = len(q.skills)
	if hasLists {
		slices.SortStableFunc(q.skills, func(a, b listedSkill) int { return cmp.Compare(q.placeOf(&a), q.placeOf(&b)) })
		for number := range q.skills {
			q.numbers[q.skills[number].name] = number
		}
	}
}

// placeOf returns the index of the candidate that gives a skill its place in the order. An item with several skills does not
// move a skill ahead of that skill's own items.
func (q *Query) placeOf(skill *listedSkill) int {
	own := slices.IndexFunc(skill.candidates, func(k int) bool { return q.asked[k].Skills == "" })
	return skill.candidates[max(own, 0)]
}

func (q *Query) indexPrerequisites() {
	after := q.request.After
	for _, needs := range after {
		q.prerequisites = append(q.prerequisites, needs...)
	}
	slices.Sort(q.prerequisites)
	q.prerequisites = slices.Compact(q.prerequisites)
	for _, skill := range q.prerequisites {
		number := q.list(skill)
		q.skills[number].asked = len(q.asked)
		q.asked = append(q.asked, wire.Question{Skill: skill})
	}

	var unlisted []string
	for skill, needs := range after {
		number, isListed := q.numbers[skill]
		switch {
		case isListed:
			for _, need := range needs {
				q.skills[number].needs = append(q.skills[number].needs, q.numbers[need])
			}
		case len(needs) > 0:
			unlisted = append(unlisted, skill)
		}
	}
	slices.Sort(unlisted)
	for _, skill := range unlisted { // asked only to detect a misspelt name
		q.asked = append(q.asked, wire.Question{Skill: skill})
	}
}
