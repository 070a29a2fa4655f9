package client

import (
	"context"
	"net/http"
	"net/url"

	"cohort/coordinator/wire"
)

// FindStudents is a dry run of ForgetStudents. It reports the data that would be erased.
func (c *Client) FindStudents(ctx context.Context, q wire.ForgetStudentsRequest) (r wire.FoundStudents, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/forgotten/found", q, &r)
	return r, err
}

// ForgetStudents asks the cluster to erase students. It returns their erasure records.
func (c *Client) ForgetStudents(ctx context.Context, q wire.ForgetStudentsRequest) (r wire.ForgottenReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/forgotten", q, &r)
	return r, err
}

// Forgotten lists the erased students and the erasure work that remains.
func (c *Client) Forgotten(ctx context.Context) (r wire.ForgottenReply, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/forgotten", nil, &r)
	return r, err
}

// ForgottenIfChanged lists only the erased students and their digest. If the reply's Digest is not empty and equals the
// digest argument, the students have not changed, and are omitted.
func (c *Client) ForgottenIfChanged(ctx context.Context, digest string) (r wire.ForgottenReply, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/forgotten?digest="+url.QueryEscape(digest), nil, &r)
	return r, err
}
