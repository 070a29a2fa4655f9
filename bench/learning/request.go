package main

import (
	"math/rand/v2"

	"cohort/coordinator/wire"
)

// A request is the body that an application sends to POST /v1/students/ID/next.
type request struct {
	candidates []wire.Question
	after      map[string][]string
	numbers    map[wire.Question]question // the world's numbers of each candidate
}

func (r *request) add(named wire.Question, q question) {
	r.candidates = append(r.candidates, named)
	r.numbers[named] = q
}

func (r *request) hasItems() bool { return r.candidates[0].Item != "" }

// newRequest returns a request with the world's prerequisites, and no candidates.
func newRequest(w *world) *request {
	r := &request{after: map[string][]string{}, numbers: map[wire.Question]question{}}
	for skill, needs := range w.prerequisites {
		for _, before := range needs {
			r.after[skillName(skill)] = append(r.after[skillName(skill)], skillName(before))
		}
	}
	return r
}

// skillsRequest lists the skills in curriculum order, with their prerequisites.
func skillsRequest(w *world) *request {
	r := newRequest(w)
	for skill := range w.skills() {
		r.add(wire.Question{Skill: skillName(skill)}, question{skill, anyItem})
	}
	return r
}

// itemsRequest lists all items in curriculum order, with the prerequisites of their skills.
func itemsRequest(w *world) *request {
	r := newRequest(w)
	for skill := range w.skills() {
		for item := range w.items {
			r.add(question{skill, item}.named(), question{skill, item})
		}
	}
	return r
}

// shuffledRequest lists the skills in random order, without prerequisites.
func shuffledRequest(w *world, random *rand.Rand) *request {
	r := skillsRequest(w)
	r.after = nil
	random.Shuffle(len(r.candidates), func(i, j int) { r.candidates[i], r.candidates[j] = r.candidates[j], r.candidates[i] })
	return r
}

// named returns a question on an item as the API names it.
func (q question) named() wire.Question {
	return wire.Question{Skill: skillName(q.skill), Item: itemName(q.skill, q.item)}
}
