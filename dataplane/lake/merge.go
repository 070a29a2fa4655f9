package lake

import (
	"slices"

	"cohort/dataplane"
)

// merger merges the events of each answer of one student after another.
type merger struct {
	sole   soleFilter
	merged []answer                    // in order
	byKey  map[dataplane.AnswerKey]int // index in merged
	firsts []string                    // memory of the first skill of each answer
}

// answer is an answer with all of its skills.
type answer struct {
	first  *dataplane.Event // its correctness and response time are those of the answer
	skills []string         // without repetitions, in the order of the events
}

// merge returns the answers of a student, whose events are in canonical order. They are valid until the next call.
func (m *merger) merge(events []dataplane.Event) []answer {
	m.merged, m.byKey, m.firsts = m.merged[:0], dataplane.Emptied(m.byKey), slices.Grow(m.firsts[:0], len(events))[:len(events)]
	m.sole.fill(len(events), func(k int) *dataplane.Event { return &events[k] })
	for k := range events {
		if e := &events[k]; m.sole.isSole(k) || !m.joinEarlier(e) {
			m.firsts[k] = e.Skill
			m.merged = append(m.merged, answer{e, m.firsts[k : k+1 : k+1]})
		}
	}
	return m.merged
}

// joinEarlier adds an event to its answer. It returns false if the event begins the next one.
func (m *merger) joinEarlier(e *dataplane.Event) bool {
	key, ok := e.AnswerKey()
	if !ok {
		return false
	}
	k, known := m.byKey[key]
	if !known {
		m.byKey[key] = len(m.merged)
	} else if of := &m.merged[k]; !slices.Contains(of.skills, e.Skill) {
		of.skills = append(of.skills, e.Skill)
	}
	return known
}

// steps returns the skill of each step of a history that the answer becomes: one or, with Repeat, one for
// each skill. The answer is not used afterwards.
func (a *answer) steps(multiSkill string) []string {
	switch {
	case len(a.skills) == 1:
	case multiSkill == First:
		return a.skills[:1]
	case multiSkill == Combine:
		return []string{dataplane.CombineSkills(a.skills)}
	}
	return a.skills
}

// Steps returns a student's events as a training reads them: one for each step of the history that
// ReadAnswers makes of them, with the step's skill. The events are in canonical order.
func Steps(events []dataplane.Event, multiSkill string) []dataplane.Event {
	merged := new(merger).merge(events)
	steps := make([]dataplane.Event, 0, len(merged))
	for _, of := range merged {
		for _, skill := range of.steps(multiSkill) {
			step := *of.first
			step.Skill = skill
			steps = append(steps, step)
		}
	}
	return steps
}
