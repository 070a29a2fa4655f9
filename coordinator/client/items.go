package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"cohort/coordinator/wire"
)

// Items returns the item report of a model, or of a version if model is NAME@VERSION. Items with findings come first. A limit
// of 0 means the server's default.
func (c *Client) Items(ctx context.Context, model string, limit int) (r wire.ItemsReply, err error) {
	q := url.Values{"model": {model}}
	if limit > 0 {
		q.Set("limit", strconv.Itoa(limit))
	}
	_, err = c.do(ctx, http.MethodGet, "/v1/items?"+q.Encode(), nil, &r)
	return r, err
}

// ResolveItem resolves a finding of the item report.
func (c *Client) ResolveItem(ctx context.Context, q wire.ResolveItemRequest) (r wire.ItemResolution, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/items/resolutions", q, &r)
	return r, err
}

// UndoResolution deletes a resolution. Answers that it excluded count again.
func (c *Client) UndoResolution(ctx context.Context, id string) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/items/resolutions/"+escapePath(id)+"/delete", nil, &wire.SubmitReply{})
	return err
}
