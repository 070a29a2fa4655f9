package client

import (
	"context"
	"io"
	"net/url"
)

// Scores downloads a job's scores. format is "parquet" or "csv". The cluster records the download, and lists it in
// erasure certificates. The caller closes the reader.
func (c *Client) Scores(ctx context.Context, job, format string) (io.ReadCloser, error) {
	path := "/v1/jobs/" + escapePath(job) + "/scores?format=" + url.QueryEscape(format)
	body, _, err := c.openDownload(ctx, path)
	return body, err
}
