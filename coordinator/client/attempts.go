package client

import (
	"context"
	"net/http"
	"strconv"

	"cohort/coordinator/wire"
)

// SealAttempts moves the attempt log's recent attempts (student answers) into a segment. It returns, in order, the
// segments that hold attempts whose sequence numbers are greater than the argument.
func (c *Client) SealAttempts(ctx context.Context, after uint64) ([]wire.AttemptSegment, error) {
	var r wire.SealReply
	_, err := c.do(ctx, http.MethodPost, "/v1/attempts/seal?after="+strconv.FormatUint(after, 10), nil, &r)
	return r.Segments, err
}

// AttemptLog returns the status of the attempt log.
func (c *Client) AttemptLog(ctx context.Context) (r wire.AttemptLog, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/attempts", nil, &r)
	return r, err
}

// SendAttempts stores a student's attempts and returns the model's predictions after the last attempt. An empty model
// selects the default model. Attempts are deduplicated by ID, so resending is safe. An attempt with Skills needs no Skill.
func (c *Client) SendAttempts(ctx context.Context, model, student string, attempts []wire.Attempt) (r wire.AttemptsReply, err error) {
	return c.SendAttemptsWith(ctx, model, student, attempts, wire.Selection{})
}

// SendAttemptsWith is like SendAttempts, but returns only the selected skills and fields.
func (c *Client) SendAttemptsWith(ctx context.Context, model, student string, attempts []wire.Attempt, s wire.Selection) (r wire.AttemptsReply, err error) {
	bodies := make([]attemptBody, len(attempts))
	for k, a := range attempts {
		bodies[k] = attemptBodyOf(a)
	}
	_, err = c.do(ctx, http.MethodPost, studentsPath(student, "/attempts", model, s), map[string]any{"attempts": bodies}, &r)
	return r, err
}

// CorrectAttempt replaces the attempt that has the same ID. The response is the same as for SendAttempts.
func (c *Client) CorrectAttempt(ctx context.Context, model, student string, a wire.Attempt) (r wire.AttemptsReply, err error) {
	return c.CorrectAttemptWith(ctx, model, student, a, wire.Selection{})
}

// CorrectAttemptWith is like CorrectAttempt, but returns only the selected skills and fields.
func (c *Client) CorrectAttemptWith(ctx context.Context, model, student string, a wire.Attempt, s wire.Selection) (r wire.AttemptsReply, err error) {
	a.Seq = 0
	a.Corrects = 0
	a.Sent = 0
	_, err = c.do(ctx, http.MethodPut, studentsPath(student, "/attempts/"+escapePath(a.ID), model, s), attemptBodyOf(a), &r)
	return r, err
}

// attemptBody is an attempt in a request, which must not have both skill and skills.
type attemptBody struct {
	wire.Attempt
	Skill string `json:"skill,omitempty"` // shadows Attempt.Skill
}

// attemptBodyOf omits the fields that the coordinator adds to an attempt, so that a stored attempt can be sent again.
func attemptBodyOf(a wire.Attempt) attemptBody {
	a.Model = ""
	a.Course = ""
	a.Untimed = false
	a.Amends = false
	if a.Skill == a.Skills.Combined() {
		return attemptBody{Attempt: a}
	}
	return attemptBody{Attempt: a, Skill: a.Skill}
}

// Gateway returns the gateway status of the responding coordinator.
func (c *Client) Gateway(ctx context.Context) (r wire.GatewayStatus, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/gateway/status", nil, &r)
	return r, err
}
