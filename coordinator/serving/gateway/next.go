package gateway

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/mastery"
	"cohort/coordinator/wire"
)

// chooseNext handles POST /v1/students/{student}/next on the leader. It predicts the request's candidate questions,
// chooses one, and explains the choice. If the model has no serving version, the predictions come from knowledge
// tracing.
func (g *Gateway) chooseNext(w http.ResponseWriter, r *http.Request) error {
	student, err := studentOf(r)
	if err != nil {
		return err
	}
	request, err := parseNext(r)
	if err != nil {
		return err
	}
	selected, err := parseNextSelection(r)
	if err != nil {
		return err
	}
	at, err := parseDate(request.At, request.Zone, time.Now())
	if err != nil {
		return err
	}
	history, err := g.historyOf(r.Context(), g.resolveModel(r), student)
	if err != nil {
		return err
	}

	c := newChooser(request)
	var response *modelResponse
	isUntrained := g.hasNoModel(r.Context(), g.resolveModel(r), student)
	if isUntrained {
		response, err = g.predictWithoutModel(history, c.asked, at)
	} else {
		response, err = g.askAbout(r.Context(), g.resolveModel(r), history, (*timeline).end, c.stepQuery(at))
	}
	if err != nil {
		return modelAPIError(err)
	}
	reported, err := decodeBySkill[wire.Mastery](response.Mastery)
	if err != nil {
		return err
	}
	if err := c.readStudent(response, reported, at); err != nil {
		return err
	}

	reply := c.choose(response.Asked, reported)
	reply.Student = student
	reply.Model = response.model
	reply.Beyond = response.isBeyond(reply.Next)
	if request.At != "" {
		reply.At = at.Format(time.RFC3339)
	}
	reply.Reason = reasonOf(&reply, c, response.timeline.end() == 0)
	if isUntrained {
		reply.Reason = untrainedReason + reply.Reason
	} else {
		setVersionHeaders(w, response.model.Name, response.model.Version)
	}
	selected.narrowNext(&reply)
	g.markDegraded(w)
	return writeJSON(w, reply)
}

// modelAPIError returns the error to report when askModel fails. An API error or a *finalError is returned unchanged.
// Any other error means that no replica gave a prediction. It becomes wire.CodeNoLeader, whose status is 503, because
// it is not an internal error of the coordinator.
func modelAPIError(err error) error {
	if _, isAPIError := errors.AsType[*wire.Error](err); isAPIError {
		return err
	}
	if _, isFinal := errors.AsType[*finalError](err); isFinal {
		return err
	}
	return apiError(wire.CodeNoLeader, "no model responded: %v", err)
}

// chooser selects the next question from the candidates of a request. The result depends only on the request, the
// student's answers and the model's predictions.
type chooser struct {
	wire.NextRequest
	candidates    []wire.Question // the candidates, in request order
	prerequisites []string        // prerequisite skills, sorted; never nil
	// asked lists the questions that are sent to the model: first the candidates, then one question per prerequisite
	// skill, then one per skill from unlistedDependents.
	asked    []wire.Question
	unknown  map[string]bool // skills that the model does not know, even if it predicts a P(correct) for them
	recent   advice.Recent
	seed     string                       // seed for breaking ties; differs by student and number of answers
	evidence map[string]*mastery.Evidence // by skill; see gatherEvidence

	byPolicy bool // see followsPolicy
	student  *advice.Student
	now      int64 // Unix milliseconds
	decision advice.Decision

	overused string // the skill that was answered MaxConsecutive times in a row, or ""
	chosen   advice.Choice
}

// newChooser applies the defaults to a request, and lists the questions that the model must predict.
func newChooser(q wire.NextRequest) *chooser {
	q.MaxConsecutive = cmp.Or(q.MaxConsecutive, advice.MaxConsecutive)
	c := &chooser{NextRequest: q, candidates: q.Items, prerequisites: []string{}, byPolicy: followsPolicy(q)}
	// With a date, a missing target stays 0, which selects the question with the lowest P(correct).
	if q.At == "" {
		c.Target = cmp.Or(q.Target, advice.Target)
	}
	for _, skill := range q.Skills {
		c.candidates = append(c.candidates, wire.Question{Skill: skill})
	}

	for _, needs := range q.After {
		c.prerequisites = append(c.prerequisites, needs...)
	}
	slices.Sort(c.prerequisites)
	c.prerequisites = slices.Compact(c.prerequisites)

	c.asked = make([]wire.Question, 0, len(c.candidates)+len(c.prerequisites)+len(q.After))
	c.asked = append(c.asked, c.candidates...)
	for _, skill := range slices.Concat(c.prerequisites, c.unlistedDependents()) {
		c.asked = append(c.asked, wire.Question{Skill: skill})
	}
	return c
}

// stepQuery returns the query for the predictions that the chooser needs, for questions at the given time.
func (c *chooser) stepQuery(at time.Time) stepQuery {
	return stepQuery{
		questions:    c.asked,
		at:           at,
		planned:      c.At != "",
		brief:        true,
		masteries:    c.wantedMasteries(),
		needsStudent: true,
	}
}

// readStudent stores in c the facts about the student that choose needs. reported is the model's mastery estimate by
// skill, and at is the time of the next question.
func (c *chooser) readStudent(response *modelResponse, reported map[string]wire.Mastery, at time.Time) (err error) {
	seen := response.timeline
	c.noteUnknown(response.AskedUnknown)
	c.student = response.student
	c.now = at.UnixMilli()
	c.seed = advice.Seed(seen.Student, seen.end())
	if len(c.Items) > 0 {
		c.recent, err = seen.recentItems()
		if err != nil {
			return err
		}
	}
	if c.byPolicy {
		return nil // the policy needs only c.student
	}
	if err := c.findOverusedSkill(seen); err != nil {
		return err
	}
	return c.gatherEvidence(seen, reported)
}

// choose selects a question among those whose prerequisites are met. p[k] is the model's P(correct) for c.asked[k], or
// negative if the model does not know the skill. reported is the model's mastery estimate by skill.
func (c *chooser) choose(p []float64, reported map[string]wire.Mastery) wire.NextReply {
	reply := wire.NextReply{Target: c.Target, Unknown: c.unknownSkills(p)}
	masteries := c.prerequisiteMasteries(p[len(c.candidates):], reported) // in c.asked, the prerequisites follow the candidates

	blocked := map[string]bool{} // has an entry for each skill whose prerequisites were checked
	allowed := make([]wire.AskedQuestion, 0, len(c.candidates))
	for k, q := range c.candidates {
		_, isChecked := blocked[q.Skill]
		if !isChecked && len(c.After[q.Skill]) > 0 {
			unmet := c.unmetPrerequisites(q.Skill, masteries)
			blocked[q.Skill] = len(unmet) > 0
			if blocked[q.Skill] {
				reply.Blocked = append(reply.Blocked, wire.BlockedSkill{Skill: q.Skill, Needs: unmet})
			}
		}
		if p[k] < 0 || blocked[q.Skill] {
			continue
		}
		allowed = append(allowed, wire.AskedQuestion{Question: q, P: p[k]})
	}

	if len(c.student.Stuck()) > 0 {
		reply.Stuck = stuckAmong(c.student, c.listedSkills())
	}
	if c.byPolicy {
		c.decide(&reply, allowed)
	} else {
		c.pickNearest(&reply, allowed, reported)
	}
	return reply
}
