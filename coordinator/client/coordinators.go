package client

import (
	"context"
	"net/http"
	"net/url"

	"cohort/coordinator/wire"
)

// Coordinators lists the cluster's coordinators as seen by the responding coordinator.
func (c *Client) Coordinators(ctx context.Context) (r []wire.Coordinator, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/coordinators", nil, &r)
	return r, err
}

// Checkup returns the responding coordinator's health checks of its machine and of its connections to the other
// coordinators.
func (c *Client) Checkup(ctx context.Context) (r wire.Checkup, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/checkup"), nil, &r)
	return r, err
}

// MachineCheckup is like Checkup but skips the connection checks, which suits frequent polling.
func (c *Client) MachineCheckup(ctx context.Context) (r wire.Checkup, err error) {
	_, err = c.do(ctx, http.MethodGet, c.localPath("/v1/checkup?ports=false"), nil, &r)
	return r, err
}

// CheckWrites returns nil if the cluster accepts writes. Otherwise the error gives the reason.
func (c *Client) CheckWrites(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodGet, "/ready", nil, nil)
	return err
}

// CheckLife returns nil if a coordinator is running, even if it has no leader.
func (c *Client) CheckLife(ctx context.Context) error {
	_, err := c.do(ctx, http.MethodGet, "/live", nil, nil)
	return err
}

// JoinCluster asks the cluster to add a coordinator.
func (c *Client) JoinCluster(ctx context.Context, q wire.JoinRequest) (r wire.JoinReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/join", q, &r)
	return r, err
}

// InitCluster confirms a newly bootstrapped cluster, which is provisional until an operator or a second coordinator
// confirms it.
func (c *Client) InitCluster(ctx context.Context) (r wire.InitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/init", nil, &r)
	return r, err
}

// TransferLeadership transfers leadership to the coordinator with the given ID. An empty ID selects any coordinator
// that has caught up. It returns the new leader.
func (c *Client) TransferLeadership(ctx context.Context, to string) (leader string, err error) {
	// The response may be lost when the old leader steps down. The request names the old leader, so that a retry does
	// not transfer leadership a second time.
	status, err := c.Status(ctx)
	if err != nil {
		return "", err
	}
	var r wire.TransferReply
	_, err = c.do(ctx, http.MethodPost, "/v1/coordinators/transfer", wire.TransferRequest{From: status.Leader, To: to}, &r)
	return r.Leader, err
}

// RemoveCoordinator permanently removes a coordinator from the cluster.
func (c *Client) RemoveCoordinator(ctx context.Context, id string) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/coordinators/"+escapePath(id)+"/remove", nil, nil)
	return err
}

// FinishUpgrade raises the cluster's feature level to the highest level that any coordinator supports. It fails if a
// voter or a worker does not support that level yet.
func (c *Client) FinishUpgrade(ctx context.Context) (r wire.Upgrade, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/upgrade/finish", nil, &r)
	return r, err
}

// NoteCleanedDisk reports that a coordinator's disk no longer holds data of erased students.
func (c *Client) NoteCleanedDisk(ctx context.Context, d wire.CleanedDisk) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/coordinators/cleaned", d, nil)
	return err
}

// UpdateLeftovers changes the list of unreferenced blobs that may contain erased students.
func (c *Client) UpdateLeftovers(ctx context.Context, u wire.UpdateLeftovers) error {
	_, err := c.do(ctx, http.MethodPost, "/v1/coordinators/leftovers", u, nil)
	return err
}

// Copies accesses the blobs that one coordinator stores locally.
type Copies struct{ Blobs }

// Copies returns a coordinator's local blob store. The arguments are the same as for Blobs. The client must have a
// single address.
func (c *Client) Copies(known ...error) *Copies {
	b := &Copies{*c.Blobs(known...)}
	b.path = "/v1/copies/"
	return b
}

// List returns a page of blob hashes in ascending order, starting after the given hash. An empty page marks the end.
func (b *Copies) List(ctx context.Context, after string) (page []string, err error) {
	_, err = b.c.do(ctx, http.MethodGet, "/v1/copies?after="+url.QueryEscape(after), nil, &page)
	return page, err
}

// Digests groups the blobs by the first two hex digits of their hashes, and returns a digest of each non-empty group's
// hashes.
func (b *Copies) Digests(ctx context.Context) (digests map[string]string, err error) {
	_, err = b.c.do(ctx, http.MethodGet, "/v1/copies-digests", nil, &digests)
	return digests, err
}
