package client

import (
	"context"
	"net/http"

	"cohort/coordinator/wire"
)

// Each of these asks a model by name, or the default one where the name is empty.

// Student reads where a student stands, with the last few answers.
func (c *Client) Student(ctx context.Context, model, student string) (r wire.StudentView, err error) {
	_, err = c.do(ctx, http.MethodGet, studentsPath(student, "", model), nil, &r)
	return r, err
}

// Standings reads where each student of a class stands.
func (c *Client) Standings(ctx context.Context, model string, students ...string) (r wire.StandingsReply, err error) {
	return c.StandingsAt(ctx, model, wire.StandingsRequest{Students: students})
}

// StandingsAt is like Standings, for the date that the request names.
func (c *Client) StandingsAt(ctx context.Context, model string, q wire.StandingsRequest) (r wire.StandingsReply, err error) {
	_, err = c.do(ctx, http.MethodPost, studentsPath("standing", "", model), q, &r)
	return r, err
}

// NextQuestion chooses the question that a student should get next.
func (c *Client) NextQuestion(ctx context.Context, model, student string, q wire.NextRequest) (r wire.NextReply, err error) {
	_, err = c.do(ctx, http.MethodPost, studentsPath(student, "/next", model), q, &r)
	return r, err
}

// studentsPath returns the path of what belongs to a student.
func studentsPath(student, rest, model string) string {
	path := "/v1/students/" + escapePath(student) + rest
	if model != "" {
		path += "?model=" + escapePath(model)
	}
	return path
}
