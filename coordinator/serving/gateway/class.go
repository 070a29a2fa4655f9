package gateway

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/service"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

const (
	maxClass      = 100 // maximum number of students in a request
	classRequests = 8   // number of students that are queried concurrently
)

// showStandings handles POST /v1/students/standing on the leader. It returns the knowledge state of each student in a
// class.
func (g *Gateway) showStandings(w http.ResponseWriter, r *http.Request) error {
	q, err := parseClass(w, r)
	if err != nil {
		return err
	}
	at, err := classDate(r, q)
	if err != nil {
		return err
	}
	selected, err := parseSelection(r, stateFields()...)
	if err != nil {
		return err
	}
	withProgress, err := wantsProgress(r, selected)
	if err != nil {
		return err
	}
	students := q.Students
	service.NoteStudents(r.Context(), students...)
	var reply struct { // encodes as a wire.StandingsReply
		Students []json.RawMessage `json:"students"`
		At       string            `json:"at"`
	}
	reply.Students = make([]json.RawMessage, len(students))
	reply.At = at.Format(time.RFC3339)
	group, ctx := errgroup.WithContext(r.Context())
	group.SetLimit(classRequests)
	for k, student := range students {
		group.Go(func() error {
			history, err := g.historyOf(ctx, g.resolveModel(r), student)
			if err != nil {
				return err
			}
			s := wire.StudentStanding{Student: student, Answers: history.End}
			step := (*stepReply)(nil)
			a, err := g.askState(ctx, g.resolveModel(r), history, (*timeline).end, at, selected)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				s.Why = err.Error()
			} else {
				step = &a.stepReply
				s.Answers = a.seen.end()
				s.Model = &a.model
				s.Next = a.advice()
				s.Beyond = a.Beyond
				s.BeyondSkills = a.BeyondSkills
				s.Stuck = a.stuck
			}
			if withProgress && step != nil {
				if s.Progress, err = a.progress(); err != nil {
					return err
				}
			}
			reply.Students[k], err = step.marshalWith(s)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	g.markDegraded(w)
	return writeJSON(w, reply)
}

// classDate returns the time to predict for. The parameters "at" and "zone" may be in the query or in the body.
func classDate(r *http.Request, q wire.StandingsRequest) (time.Time, error) {
	query := r.URL.Query()
	at, atErr := scoring.FromQueryOrBody("at", query.Get("at"), q.At)
	zone, zoneErr := scoring.FromQueryOrBody("zone", query.Get("zone"), q.Zone)
	if err := cmp.Or(atErr, zoneErr); err != nil {
		return time.Time{}, invalidRequest("%v", err)
	}
	return parseDate(at, zone, time.Now())
}

// parseClass parses and validates the request body. Its errors do not contain student IDs.
func parseClass(w http.ResponseWriter, r *http.Request) (q wire.StandingsRequest, err error) {
	text, err := readAttemptsBody(w, r)
	if err != nil {
		return q, err
	}
	if err := json.Unmarshal(text, &q); err != nil {
		return q, fieldError("", `{"students": […]}`, "students", err)
	}
	if len(q.Students) == 0 || len(q.Students) > maxClass {
		return q, invalidRequest("field students has %d ids, but must have 1 to %d", len(q.Students), maxClass)
	}
	for k, s := range q.Students {
		if q.Students[k], err = checkName(fmt.Sprintf("students[%d]", k), s, maxStudent); err != nil {
			return q, err
		}
		if slices.Contains(q.Students[:k], q.Students[k]) {
			return q, invalidRequest("students[%d] appears twice in the list", k)
		}
	}
	return q, nil
}
