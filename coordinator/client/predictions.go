package client

import (
	"context"
	"io"
)

// Predictions opens the per-answer predictions from a job's tests, in the format that predictions.Convert reads. The
// caller closes the reader.
func (c *Client) Predictions(ctx context.Context, job string) (io.ReadCloser, error) {
	body, _, err := c.openDownload(ctx, "/v1/jobs/"+escapePath(job)+"/predictions?ids=true")
	return body, err
}
