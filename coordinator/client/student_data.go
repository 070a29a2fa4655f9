package client

import (
	"context"
	"encoding/json"
	"net/http"

	"cohort/coordinator/wire"
)

// ExportStudent returns a wire.StudentData as the cluster has encoded it, so that no field of a newer release is lost.
func (c *Client) ExportStudent(ctx context.Context, student wire.StudentToForget) (data json.RawMessage, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/forgotten/export", student, &data)
	return data, err
}
