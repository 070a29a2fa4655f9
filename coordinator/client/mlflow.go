package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
)

// CallMLflow sends a request to the cluster's MLflow API and decodes the JSON response into out. The path includes
// the query. body may be nil, and is called for each try. The request must be safe to repeat.
func (c *Client) CallMLflow(ctx context.Context, method, path string, body func() (io.Reader, error), out any) error {
	r, err := c.send(ctx, call{method: method, path: path, body: body, isShort: true})
	if err != nil {
		return err
	}
	defer r.Body.Close() //nolint:errcheck // it is in memory
	if err := json.NewDecoder(r.Body).Decode(out); err != nil {
		return fmt.Errorf("%s %s: decode response: %w", method, path, err)
	}
	return nil
}

// parseMLflowError returns the message of an error response in MLflow's format.
func parseMLflowError(body []byte) (message string, ok bool) {
	var e struct {
		Code    string `json:"error_code"`
		Message string `json:"message"`
	}
	ok = json.Unmarshal(body, &e) == nil && e.Code != ""
	return e.Message, ok
}
