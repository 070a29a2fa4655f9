package main

import (
	"math/rand/v2"
	"sync"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// lessonSkills is the number of skills in a lesson.
const lessonSkills = 3

// A request is the body that an application sends to POST /v1/students/ID/next.
type request struct {
	wire.NextRequest
	query   func() *advice.Query
	numbers map[wire.Question]question // the world's numbers of each candidate
}

// newRequest returns a request with the prerequisites of the skills [from, to), and no candidates.
func newRequest(w *world, from, to int) *request {
	r := &request{NextRequest: wire.NextRequest{After: map[string][]string{}}, numbers: map[wire.Question]question{}}
	r.query = sync.OnceValue(func() *advice.Query { return advice.NewQuery(r.NextRequest) })
	for skill := from; skill < to; skill++ {
		for _, before := range w.prerequisites[skill] {
			r.After[skillName(skill)] = append(r.After[skillName(skill)], skillName(before))
		}
	}
	return r
}

// rangeRequest lists the skills [from, to) in curriculum order, with their prerequisites.
func rangeRequest(w *world, from, to int) *request {
	r := newRequest(w, from, to)
	for skill := from; skill < to; skill++ {
		r.Skills = append(r.Skills, skillName(skill))
		r.numbers[wire.Question{Skill: skillName(skill)}] = question{skill, anyItem}
	}
	return r
}

// skillsRequest lists all skills in curriculum order, with their prerequisites.
func skillsRequest(w *world) *request { return rangeRequest(w, 0, w.skills()) }

// lessonRequests returns a request for each lesson, and a last request that reviews the whole course.
func lessonRequests(w *world) (requests []*request) {
	for first := 0; first < w.skills(); first += lessonSkills {
		lesson := rangeRequest(w, first, min(first+lessonSkills, w.skills()))
		lesson.Ordered = new(true)
		requests = append(requests, lesson)
	}
	return append(requests, skillsRequest(w))
}

// itemsRequest lists all items in curriculum order, with the prerequisites of their skills.
func itemsRequest(w *world) *request {
	r := newRequest(w, 0, w.skills())
	for skill := range w.skills() {
		for item := range w.items {
			q := question{skill, item}
			r.Items = append(r.Items, q.named())
			r.numbers[q.named()] = q
		}
	}
	return r
}

// shuffledRequest lists the skills in random order, without prerequisites.
func shuffledRequest(w *world, random *rand.Rand) *request {
	r := skillsRequest(w)
	r.After = nil
	random.Shuffle(len(r.Skills), func(i, j int) { r.Skills[i], r.Skills[j] = r.Skills[j], r.Skills[i] })
	return r
}

// named returns a question on an item as the API names it.
func (q question) named() wire.Question {
	return wire.Question{Skill: skillName(q.skill), Item: itemName(q.skill, q.item)}
}
