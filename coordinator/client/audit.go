package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"cohort/coordinator/wire"
)

// AuditQuery says which lines of an audit trail are read.
type AuditQuery struct {
	From    uint64        // only lines from this number on
	Last    int           // only so many lines, the newest; 0: all
	Since   time.Time     // only lines of this time or later; zero: all
	Student string        // only lines about the student with this id; empty: all
	Wait    time.Duration // how long to wait for a line if there is none yet
}

// Audit reads a page of the audit trail of the coordinator that answers. The client must have one
// address, or come from ForCoordinator.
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

// AuditCheck has the coordinator that answers check its whole audit trail. The client must have
// one address, or come from ForCoordinator.
func (c *Client) AuditCheck(ctx context.Context) (r wire.AuditCheck, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/audit/verify"), nil, &r)
	return r, err
}

// PutAuditHead commits the head of a coordinator's audit trail.
func (c *Client) PutAuditHead(ctx context.Context, head wire.PutAudit) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/audit/head", head, nil)
	return err
}
