package client

import (
	"context"
	"io"
	"net/http"
)

// Debug returns a coordinator's diagnostic data. The resource is a path below /v1/debug/, such as "logs" or
// "pprof/profile?seconds=5". It requires the role admin.
func (c *Client) Debug(ctx context.Context, resource string) ([]byte, error) {
	r, err := c.send(ctx, call{method: http.MethodGet, path: c.localPath("/v1/debug/" + resource), isShort: true})
	if err != nil {
		return nil, err
	}
	defer r.Body.Close() //nolint:errcheck // it is in memory
	return io.ReadAll(r.Body)
}
