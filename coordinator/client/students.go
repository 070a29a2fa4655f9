package client

import (
	"context"
	"net/http"

	"cohort/coordinator/wire"
)

// In the following calls, an empty model name selects the default model.

// Student returns a student's knowledge state and most recent answers.
func (c *Client) Student(ctx context.Context, model, student string) (r wire.StudentView, err error) {
	return c.StudentWith(ctx, model, student, wire.Selection{})
}

// StudentWith is like Student, but returns only the selected skills and fields.
func (c *Client) StudentWith(ctx context.Context, model, student string, s wire.Selection) (r wire.StudentView, err error) {
	_, err = c.do(ctx, http.MethodGet, studentsPath(student, "", model, s), nil, &r)
	return r, err
}

// Standings returns the knowledge state of each of the students.
func (c *Client) Standings(ctx context.Context, model string, students ...string) (r wire.StandingsReply, err error) {
	return c.StandingsAt(ctx, model, wire.StandingsRequest{Students: students})
}

// StandingsAt is like Standings, but returns the knowledge states at the date given in q.
func (c *Client) StandingsAt(ctx context.Context, model string, q wire.StandingsRequest) (r wire.StandingsReply, err error) {
	return c.StandingsWith(ctx, model, q, wire.Selection{})
}

// StandingsWith is like StandingsAt, but returns only the selected skills and fields.
func (c *Client) StandingsWith(ctx context.Context, model string, q wire.StandingsRequest, s wire.Selection) (r wire.StandingsReply, err error) {
	_, err = c.do(ctx, http.MethodPost, studentsPath("standing", "", model, s), q, &r)
	return r, err
}

// NextQuestion chooses the question that a student should get next.
func (c *Client) NextQuestion(ctx context.Context, model, student string, q wire.NextRequest) (r wire.NextReply, err error) {
	return c.NextQuestionWith(ctx, model, student, q, wire.Selection{})
}

// NextQuestionWith is like NextQuestion, but returns only the selected fields.
func (c *Client) NextQuestionWith(ctx context.Context, model, student string, q wire.NextRequest, s wire.Selection) (r wire.NextReply, err error) {
	_, err = c.do(ctx, http.MethodPost, studentsPath(student, "/next", model, s), q, &r)
	return r, err
}

// studentsPath returns the path and query of a student's resource.
func studentsPath(student, rest, model string, s wire.Selection) string {
	path := "/v1/students/" + escapePath(student) + rest
	query := s.Query()
	if model != "" {
		query.Set("model", model)
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return path
}
