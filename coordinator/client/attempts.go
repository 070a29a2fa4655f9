package client

import (
	"context"
	"net/http"
	"slices"
	"strconv"

	"cohort/coordinator/wire"
)

// SealAttempts seals the attempt log and lists the segments that hold attempts
// after a position, in order.
func (c *Client) SealAttempts(ctx context.Context, after uint64) ([]wire.AttemptSegment, error) {
	var r wire.SealReply
	_, err := c.do(ctx, http.MethodPost, "/v1/attempts/seal?after="+strconv.FormatUint(after, 10), nil, &r)
	return r.Segments, err
}

// AttemptLog reads where the attempt log stands.
func (c *Client) AttemptLog(ctx context.Context) (r wire.AttemptLog, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/attempts", nil, &r)
	return r, err
}

// SendAttempts sends a student's attempts to be kept, and answers what model, or
// the default one where it is empty, says after the last. An attempt
// counts once, however often it is sent under its ID.
func (c *Client) SendAttempts(ctx context.Context, model, student string, attempts []wire.Attempt) (r wire.AttemptsReply, err error) {
	return c.SendAttemptsWith(ctx, model, student, attempts, wire.Selection{})
}

// SendAttemptsWith is like SendAttempts, but returns only the selected skills and fields.
func (c *Client) SendAttemptsWith(ctx context.Context, model, student string, attempts []wire.Attempt, s wire.Selection) (r wire.AttemptsReply, err error) {
	attempts = slices.Clone(attempts)
	for k := range attempts {
		attempts[k].Model, attempts[k].Course = "", "" // the coordinator sets them
	}
	_, err = c.do(ctx, http.MethodPost, studentsPath(student, "/attempts", model, s), wire.AppendAttempts{Attempts: attempts}, &r)
	return r, err
}

// CorrectAttempt puts an attempt in the place of the one with its ID, and answers as SendAttempts does.
func (c *Client) CorrectAttempt(ctx context.Context, model, student string, a wire.Attempt) (r wire.AttemptsReply, err error) {
	return c.CorrectAttemptWith(ctx, model, student, a, wire.Selection{})
}

// CorrectAttemptWith is like CorrectAttempt, but returns only the selected skills and fields.
func (c *Client) CorrectAttemptWith(ctx context.Context, model, student string, a wire.Attempt, s wire.Selection) (r wire.AttemptsReply, err error) {
	a.Seq, a.Corrects, a.Sent, a.Model, a.Course = 0, 0, 0, "", ""
	_, err = c.do(ctx, http.MethodPut, studentsPath(student, "/attempts/"+escapePath(a.ID), model, s), a, &r)
	return r, err
}

// Gateway reads how the gateway of the coordinator that answers fares.
func (c *Client) Gateway(ctx context.Context) (r wire.GatewayStatus, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/gateway/status", nil, &r)
	return r, err
}
