package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"cohort/coordinator/wire"
)

// lessonSkills is the number of candidates for the next question.
const lessonSkills = 5

// request sends a request about a student. It never retries.
func (c *yearCluster) request(ctx context.Context, method string, s *learner, path string, body any) (status int, text []byte, err error) {
	encoded, err := json.Marshal(body)
	if err != nil {
		return 0, nil, err
	}
	return sendRequest(ctx, c.web, method, "http://"+c.HTTP+"/v1/students/"+s.id+path, encoded)
}

// hasPrediction reports whether a response names a model version. It does not decode the response, because the load
// generator shares its cores with the nodes.
func hasPrediction(text []byte) bool {
	return bytes.Contains(text, []byte(`"version":`)) && !bytes.Contains(text, []byte(`"version":0`))
}

// requestPrediction is like request, but fails unless the model has served the request.
func (c *yearCluster) requestPrediction(ctx context.Context, method string, s *learner, path string, body any) error {
	status, text, err := c.request(ctx, method, s, path, body)
	if err == nil && (status != http.StatusOK || !hasPrediction(text)) {
		err = fmt.Errorf("%s %s got no prediction: status %d: %.400s", method, path, status, text)
	}
	return err
}

// chooseLeanQuery selects the query of the manual's lesson loop. It omits progress if the binary cannot combine that
// parameter with fields.
func (c *yearCluster) chooseLeanQuery(ctx context.Context) error {
	c.leanQuery = "?fields=&progress=true&skill="
	status, _, err := c.request(ctx, http.MethodGet, c.roster.probe, c.leanQuery+skillName(0), nil)
	if status == http.StatusBadRequest {
		c.log.Info("this binary's lean loops do not ask for progress")
		c.leanQuery = "?fields=&skill="
	}
	return err
}

// newAnswer returns the student's next answer, and keeps it for the next export.
func (c *yearCluster) newAnswer(s *learner, at time.Time) wire.Attempt {
	a := c.history.answer(s, s.restored+s.sent)
	a.Time = at.UnixMicro()
	s.sent++
	c.keepForExport(a)
	return a
}

func (c *yearCluster) keepForExport(a wire.Attempt) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.live = append(c.live, a)
}

func (c *yearCluster) askNext(ctx context.Context, s *learner, query string) error {
	var next wire.NextRequest
	for k := range lessonSkills {
		next.Skills = append(next.Skills, skillName(s.skillAt(s.restored+s.sent)+k))
	}
	return c.requestPrediction(ctx, http.MethodPost, s, "/next"+query, next)
}

// sendLoop records an attempt, and asks for the next question.
func (c *yearCluster) sendLoop(ctx context.Context, s *learner, lean bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := c.newAnswer(s, time.Now())
	var attemptQuery, nextQuery string
	if lean {
		attemptQuery = c.leanQuery + a.Skill
		nextQuery = "?fields=reason"
	}
	if err := c.requestPrediction(ctx, http.MethodPost, s, "/attempts"+attemptQuery, a); err != nil {
		return err
	}
	return c.askNext(ctx, s, nextQuery)
}

// changePast sends an answer that is three days late, or for every other student, corrects a restored answer. Each
// round corrects the answer of an earlier day.
func (c *yearCluster) changePast(ctx context.Context, s *learner, round int) error {
	if s.number%2 == 0 {
		return c.requestPrediction(ctx, http.MethodPost, s, "/attempts", c.newAnswer(s, time.Now().Add(-72*time.Hour)))
	}
	a := c.history.answersOn(s, schoolDays-1-round%schoolDays)[0]
	a.Correct = !a.Correct
	c.keepForExport(a)
	return c.requestPrediction(ctx, http.MethodPut, s, "/attempts/"+a.ID, a)
}

// forEachStudent calls send for each student in order, from several clients.
func forEachStudent(ctx context.Context, students []*learner, send func(context.Context, *learner) error) (int, error) {
	return traffic{}.repeat(ctx, len(students), func(ctx context.Context, k int) error { return send(ctx, students[k]) })
}
