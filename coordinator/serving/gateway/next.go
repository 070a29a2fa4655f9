package gateway

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/serving/advice"
	"cohort/coordinator/serving/mastery"
	"cohort/coordinator/wire"
)

// chooseNext handles POST /v1/students/{student}/next on the leader.
func (g *Gateway) chooseNext(w http.ResponseWriter, r *http.Request) error {
	student, err := studentOf(r)
	if err != nil {
		return err
	}
	q, err := parseNext(r)
	if err != nil {
		return err
	}
	selected, err := parseNextSelection(r)
	if err != nil {
		return err
	}
	at, err := parseDate(q.At, q.Zone, time.Now())
	if err != nil {
		return err
	}
	history, err := g.historyOf(r.Context(), g.resolveModel(r), student)
	if err != nil {
		return err
	}
	c := newChooser(q)
	var a *modelResponse
	isUntrained := g.hasNoModel(r.Context(), g.resolveModel(r), student)
	if isUntrained {
		a, err = g.predictWithoutModel(history, c.asked, at)
	} else {
		a, err = g.askAbout(r.Context(), g.resolveModel(r), history, (*timeline).end, stepQuery{
			questions: c.asked, at: at, planned: q.At != "", brief: true, masteries: c.wantedMasteries(), needsStudent: true,
		})
	}
	if err != nil {
		return modelAPIError(err)
	}
	reported, err := decodeBySkill[wire.Mastery](a.Mastery)
	if err != nil {
		return err
	}
	if err := c.readStudent(a, reported, at); err != nil {
		return err
	}
	reply := c.choose(a.Asked, reported)
	reply.Student = student
	reply.Model = a.model
	reply.Beyond = a.isBeyond(reply.Next)
	if q.At != "" {
		reply.At = at.Format(time.RFC3339)
	}
	reply.Reason = reasonOf(&reply, c, a.seen.end() == 0)
	if isUntrained {
		reply.Reason = untrainedReason + reply.Reason
	} else {
		setVersionHeaders(w, a.model.Name, a.model.Version)
	}
	selected.narrowNext(&reply)
	g.markDegraded(w)
	return writeJSON(w, reply)
}

// modelAPIError converts an error from askModel to an API error. If no replica responded, the result has status 503,
// because that is not an internal error of the coordinator.
func modelAPIError(err error) error {
	if _, refused := errors.AsType[*wire.Error](err); refused {
		return err
	}
	if _, own := errors.AsType[*finalError](err); own {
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

func newChooser(q wire.NextRequest) *chooser {
	q.MaxConsecutive = cmp.Or(q.MaxConsecutive, advice.MaxConsecutive)
	c := &chooser{NextRequest: q, candidates: q.Items, prerequisites: []string{}, byPolicy: followsPolicy(q)}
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
	c.asked = append(make([]wire.Question, 0, len(c.candidates)+len(c.prerequisites)+len(q.After)), c.candidates...)
	for _, skill := range slices.Concat(c.prerequisites, c.unlistedDependents()) {
		c.asked = append(c.asked, wire.Question{Skill: skill})
	}
	return c
}

// readStudent collects what the choice needs to know about the student at a time.
func (c *chooser) readStudent(a *modelResponse, reported map[string]wire.Mastery, at time.Time) (err error) {
	c.noteUnknown(a.AskedUnknown)
	c.student = a.student
	c.now = at.UnixMilli()
	c.seed = advice.Seed(a.seen.Student, a.seen.end())
	if len(c.Items) > 0 {
		if c.recent, err = a.seen.recentItems(); err != nil {
			return err
		}
	}
	if c.byPolicy {
		return nil
	}
	if err := c.findOverusedSkill(a.seen); err != nil {
		return err
	}
	return c.gatherEvidence(a.seen, reported)
}

// choose selects a question among those whose prerequisites are met. asked[k] is the model's P(correct) for c.asked[k],
// or negative if the model does not know the skill. reported is the model's mastery estimate by skill.
func (c *chooser) choose(asked []float64, reported map[string]wire.Mastery) wire.NextReply {
	r := wire.NextReply{Target: c.Target, Unknown: c.unknownSkills(asked)}
	needed := c.prerequisiteMasteries(asked[len(c.candidates):], reported)
	blocked := map[string]bool{}
	open := make([]wire.AskedQuestion, 0, len(c.candidates))
	for k, q := range c.candidates {
		if _, known := blocked[q.Skill]; !known && len(c.After[q.Skill]) > 0 {
			needs := c.unmetPrerequisites(q.Skill, needed)
			blocked[q.Skill] = len(needs) > 0
			if blocked[q.Skill] {
				r.Blocked = append(r.Blocked, wire.BlockedSkill{Skill: q.Skill, Needs: needs})
			}
		}
		switch p := asked[k]; {
		case p < 0 || blocked[q.Skill]:
		default:
			open = append(open, wire.AskedQuestion{Question: q, P: p})
		}
	}
	if stuck := c.student.Stuck(); len(stuck) > 0 {
		r.Stuck = stuckAmong(c.student, c.listedSkills())
	}
	if c.byPolicy {
		c.decide(&r, open)
	} else {
		c.pickNearest(&r, open, reported)
	}
	return r
}
