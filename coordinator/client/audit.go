package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"cohort/coordinator/wire"
)

// AuditQuery selects lines of an audit trail.
type AuditQuery struct {
	From    uint64        // first line number to return
	Last    int           // return only this many of the newest lines; 0 means all
	Since   time.Time     // earliest time to return; zero means no limit
	Student string        // return only lines about this student ID; empty means all
	Wait    time.Duration // how long to wait for a line if there is none yet
}

// Audit reads a page of the responding coordinator's audit trail. The client must have a single address or come from
// ForCoordinator.
func (c *Client) Audit(ctx context.Context, q AuditQuery) (r wire.AuditPage, err error) {
	v := url.Values{}
	number := func(name string, n int64) {
		if n > 0 {
			v.Set(name, strconv.FormatInt(n, 10))
		}
	}
	number("from", int64(q.From))
	number("last", int64(q.Last))
	if !q.Since.IsZero() {
		number("since", q.Since.UnixMilli())
	}
	if q.Student != "" {
		v.Set("student", q.Student)
	}
	if q.Wait > 0 {
		v.Set("wait", q.Wait.String())
	}
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/audit?")+v.Encode(), nil, &r)
	return r, err
}

// AuditCheck makes the responding coordinator verify its entire audit trail. The client must have a single address or
// come from ForCoordinator.
func (c *Client) AuditCheck(ctx context.Context) (r wire.AuditCheck, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/audit/verify"), nil, &r)
	return r, err
}

// ArchiveAudit makes the responding coordinator copy its entire audit trail to its archive. The client must have a single
// address or come from ForCoordinator.
func (c *Client) ArchiveAudit(ctx context.Context) (r wire.AuditArchive, err error) {
	_, err = c.do(ctx, http.MethodPost, c.localPath("/v1/audit/archive"), nil, &r)
	return r, err
}

// RemovedAuditChecks reports for each removed coordinator whether its audit trail is archived or missing.
func (c *Client) RemovedAuditChecks(ctx context.Context) (r []wire.AuditCheck, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/audit/removed", nil, &r)
	return r, err
}

// PutAuditHead records the number and hash of the last line of a coordinator's audit trail in the replicated state.
func (c *Client) PutAuditHead(ctx context.Context, head wire.PutAudit) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/audit/head", head, nil)
	return err
}
