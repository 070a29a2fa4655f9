package client

import (
	"context"
	"net/http"
	"net/url"

	"cohort/coordinator/wire"
)

// Coordinators lists the cluster's coordinators, as the one that answers sees them.
func (c *Client) Coordinators(ctx context.Context) (r []wire.Coordinator, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/coordinators", nil, &r)
	return r, err
}

// Checkup says how the coordinator that answers finds its machine, and its way to the others.
func (c *Client) Checkup(ctx context.Context) (r wire.Checkup, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/checkup"), nil, &r)
	return r, err
}

// MachineCheckup is Checkup without the way to the others, for those who ask often.
func (c *Client) MachineCheckup(ctx context.Context) (r wire.Checkup, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/checkup?ports=false"), nil, &r)
	return r, err
}

// CheckWrites returns an error that says why, unless the cluster takes writes.
func (c *Client) CheckWrites(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodGet, "/ready", nil, nil)
	return err
}

// CheckLife returns an error unless a coordinator runs, whether it has a leader or not.
func (c *Client) CheckLife(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodGet, "/live", nil, nil)
	return err
}

// JoinCluster asks to be taken in as a coordinator.
func (c *Client) JoinCluster(ctx context.Context, q wire.JoinRequest) (r wire.JoinReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/join", q, &r)
	return r, err
}

// InitCluster confirms the cluster that a coordinator founded.
func (c *Client) InitCluster(ctx context.Context) (r wire.InitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/init", nil, &r)
	return r, err
}

// TransferLeadership has another coordinator lead: the one that is named, or any that has caught up where to is
// empty. It returns who leads then.
func (c *Client) TransferLeadership(ctx context.Context, to string) (leader string, err error) {
	// The answer may be lost with the old leader. The request that is then sent again must not move on the leadership.
	now, err := c.Status(ctx)
	if err != nil {
		return "", err
	}
	var r wire.TransferReply
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/transfer", wire.TransferRequest{From: now.Leader, To: to}, &r)
	return r.Leader, err
}

// RemoveCoordinator takes a coordinator out of the cluster for good.
func (c *Client) RemoveCoordinator(ctx context.Context, id string) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/coordinators/"+escapePath(id)+"/remove", nil, nil)
	return err
}

// FinishUpgrade has the cluster use the feature level that all its coordinators know.
func (c *Client) FinishUpgrade(ctx context.Context) (r wire.Upgrade, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/upgrade/finish", nil, &r)
	return r, err
}

// NoteCleanedDisk reports that a coordinator's disk has nothing of erased students any more.
func (c *Client) NoteCleanedDisk(ctx context.Context, d wire.CleanedDisk) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/coordinators/cleaned", d, nil)
	return err
}

// Copies are the blobs that one coordinator holds itself.
type Copies struct{ Blobs }

// Copies returns them; errors are as those of Blobs. The client is to have one address.
func (c *Client) Copies(known ...error) *Copies {
	b := &Copies{*c.Blobs(known...)}
	b.path = "/v1/copies/"
	return b
}

// List lists a page of hashes after the one given, ascending; none: it was the last.
func (b *Copies) List(ctx context.Context, after string) (page []string, err error) {
	_, err = b.c.do(ctx, http.MethodGet, "/v1/copies?after="+url.QueryEscape(after), nil, &page)
	return page, err
}

// Digests returns a digest of the hashes with each two-digit prefix, for the prefixes that have blobs.
func (b *Copies) Digests(ctx context.Context) (digests map[string]string, err error) {
	_, err = b.c.do(ctx, http.MethodGet, "/v1/copies-digests", nil, &digests)
	return digests, err
}
