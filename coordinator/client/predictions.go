package client

import (
	"context"
	"io"
	"net/http"
)

// Predictions opens what a job's tests have predicted of single answers, for predictions.Convert. The caller closes it.
func (c *Client) Predictions(ctx context.Context, job string) (io.ReadCloser, error) {
	r, err := c.send(ctx, call{method: http.MethodGet, path: "/v1/jobs/" + escapePath(job) + "/predictions?ids=true"}) //nolint:bodyclose // the caller closes what is returned
	if err != nil {
		return nil, err
	}
	return r.Body, nil
}
