package coordinator

import (
	"context"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/scheduler/leader"
	"cohort/coordinator/wire"
)

// leaderAPI implements routes.Consensus.
type leaderAPI struct {
	*consensus.Node
	*leader.Leadership
}

// localAPI implements routes.Local.
type localAPI struct{ node *Node }

func (l localAPI) DiskFull() bool { return l.node.cfg.DiskFull() }

func (l localAPI) BlobProxy(ctx context.Context, size int64) string {
	return l.node.blobProxy(ctx, size)
}

func (l localAPI) HasHealthyPeer(ctx context.Context) bool {
	return l.node.members.HealthyPeerURL(ctx) != ""
}

func (l localAPI) CheckIndex() error { return l.node.gateway.Attempts.CheckIndex() }

func (l localAPI) Stopping() bool { return l.node.server.stopping.Load() }

func (l localAPI) Settings() map[string]any { return l.node.settings() }

// workersAPI implements routes.Workers.
type workersAPI struct{ node *Node }

// Alive reports whether a worker is alive according to gossip or holds an unexpired lease. Both are checked because a
// worker may run without gossip.
func (w workersAPI) Alive(id string) bool {
	_, alive := w.node.members.FindGossip(wire.RoleWorker, id)
	return alive || w.node.leader.IsHeld(id)
}

func (w workersAPI) ConnectError(worker, addr string) error {
	return w.node.reachability.ConnectError(worker, addr)
}

func (w workersAPI) SlowReplicas() map[string]bool { return w.node.gateway.SlowReplicas() }

func (w workersAPI) StreamURLs() string {
	if w.node.streams == nil {
		return ""
	}
	return w.node.streams.URLs()
}
