package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cohort/coordinator/audit"
	"cohort/coordinator/wire"
)

const (
	maxClass      = 100 // students of a request
	classRequests = 8   // students whose standing is asked for at the same time
)

// showStandings handles POST /v1/students/standing, on the leader: where each student of a class stands.
func (g *Gateway) showStandings(w http.ResponseWriter, r *http.Request) error {
	students, err := parseClass(w, r)
	if err != nil {
		return err
	}
	audit.Name(r.Context(), students...)
	var reply struct { // a wire.StandingsReply
		Students []json.RawMessage `json:"students"`
	}
	reply.Students = make([]json.RawMessage, len(students))
	group, ctx := errgroup.WithContext(r.Context())
	group.SetLimit(classRequests)
	for k, student := range students {
		group.Go(func() error {
			history, err := g.Attempts.HistoryOf(ctx, student)
			if err != nil {
				return err
			}
			s, step := wire.StudentStanding{Student: student, Answers: history.End}, (*stepReply)(nil)
			a, err := g.askAbout(ctx, modelOf(r), history, (*timeline).end, questions{at: time.Now(), planned: true})
			if ctx.Err() != nil {
				return ctx.Err()
			}
			if err != nil {
				s.Why = err.Error()
			} else {
				s.Answers, s.Model, s.Next, step = a.seen.end(), &a.model, a.advice(), &a.stepReply
			}
			reply.Students[k], err = step.addTo(s)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	g.markDegraded(w)
	return writeJSON(w, reply)
}

// parseClass reads the students from the body. Errors do not name them.
func parseClass(w http.ResponseWriter, r *http.Request) ([]string, error) {
	text, err := readAttemptsBody(w, r)
	if err != nil {
		return nil, err
	}
	var q wire.StandingsRequest
	if err := json.Unmarshal(text, &q); err != nil {
		return nil, fieldFault("", `{"students": […]}`, "students", err)
	}
	if len(q.Students) == 0 || len(q.Students) > maxClass {
		return nil, invalidRequest("students: %d ids, want 1 to %d", len(q.Students), maxClass)
	}
	for k, s := range q.Students {
		if q.Students[k], err = checkName(fmt.Sprintf("students[%d]", k), s, maxStudent); err != nil {
			return nil, err
		}
		if slices.Contains(q.Students[:k], q.Students[k]) {
			return nil, invalidRequest("students[%d] stands twice in the list", k)
		}
	}
	return q.Students, nil
}
