package gateway

import (
	"context"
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
	class, err := parseClass(w, r)
	if err != nil {
		return err
	}
	at, err := classDate(r, class)
	if err != nil {
		return err
	}
	selected, err := parseStateSelection(r, wire.FieldReviews)
	if err != nil {
		return err
	}
	askedWork, err := parseWorkQuery(r, selected.progress)
	if err != nil {
		return err
	}
	service.NoteStudents(r.Context(), class.Students...)

	var reply struct { // encodes as a wire.StandingsReply
		Students []json.RawMessage `json:"students"`
		At       string            `json:"at"`
	}
	reply.Students = make([]json.RawMessage, len(class.Students))
	reply.At = at.Format(time.RFC3339)

	group, ctx := errgroup.WithContext(r.Context())
	group.SetLimit(classRequests)
	for k, student := range class.Students {
		group.Go(func() (err error) {
			reply.Students[k], err = g.encodeStanding(ctx, r, student, at, selected, askedWork)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	g.markDegraded(w)
	return writeJSON(w, reply)
}

// encodeStanding returns one student's wire.StudentStanding as JSON. If no model responds, the standing gives the reason.
func (g *Gateway) encodeStanding(
	ctx context.Context, r *http.Request, student string, at time.Time, selected selection, askedWork workQuery,
) ([]byte, error) {
	endTurn, err := g.turns.take(ctx, student)
	if err != nil {
		return nil, err
	}
	defer endTurn()
	history, err := g.historyOf(ctx, g.resolveModel(r), student)
	if err != nil {
		return nil, err
	}
	standing := wire.StudentStanding{Student: student}
	response, err := g.askState(ctx, g.resolveModel(r), history, (*timeline).end, at, selected)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		standing.Why = err.Error()
		response, err = g.assessWithoutModel(ctx, g.resolveModel(r), history, at)
		if err != nil {
			return nil, err
		}
	} else {
		standing.Model = &response.model
	}

	standing.Answers = response.timeline.end()
	standing.Excluded = response.timeline.joined.Omitted()
	standing.Warning = response.timeline.warning
	standing.Next = response.next
	standing.Beyond = response.Beyond
	standing.BeyondSkills = response.BeyondSkills
	standing.Stuck = selected.stuckSkills(response)
	if err := selected.addProgress(response); err != nil {
		return nil, err
	}
	standing.Progress = response.progress
	standing.Reviews = selected.dueSkills(response)
	standing.Work, err = askedWork.summarise(response)
	if err != nil {
		return nil, err
	}
	return response.marshalWith(nil, standing)
}

// classDate returns the time to predict for. The parameters "at" and "zone" may be in the query or in the body.
func classDate(r *http.Request, q wire.StandingsRequest) (time.Time, error) {
	query := r.URL.Query()
	at, err := scoring.FromQueryOrBody("at", query.Get("at"), q.At)
	if err != nil {
		return time.Time{}, invalidRequest("%v", err)
	}
	zone, err := scoring.FromQueryOrBody("zone", query.Get("zone"), q.Zone)
	if err != nil {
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
	for k, student := range q.Students {
		q.Students[k], err = checkName(fmt.Sprintf("students[%d]", k), student, maxStudent)
		if err != nil {
			return q, err
		}
		if slices.Contains(q.Students[:k], q.Students[k]) {
			return q, invalidRequest("students[%d] appears twice in the list", k)
		}
	}
	return q, nil
}
