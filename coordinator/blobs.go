package coordinator

import (
	"context"

	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/dataplane/lake"
)

// openBlobs sets up the blob store. It is either a store that all coordinators share (Config.Blobs) or a replicated
// store with Config.Own as the local replica.
func (n *Node) openBlobs() {
	n.core.Blobs = n.cfg.Blobs
	if n.cfg.Own == nil {
		return
	}
	n.replica = blobs.New(blobs.Config{
		ID: n.cfg.ID, Own: n.cfg.Own, Members: n.blobHolders, Logger: n.core.Log,
		IsErased: func(hash string) bool { return n.core.State.Read().IsErased(hash) },
	})
	n.core.Blobs = n.replica
}

// blobHolders returns the cluster's coordinators, each with access to its blob store.
func (n *Node) blobHolders() []blobs.Member {
	all, err := n.consensus.Members()
	if err != nil {
		return nil // Raft is shutting down
	}
	var holders []blobs.Member
	for _, m := range all {
		h := blobs.Member{ID: m.ID, Voter: m.Voter}
		if addr := n.members.AddrOf(m.ID); addr != "" && m.ID != n.cfg.ID {
			h.Copies = n.members.ClientFor(addr).Copies(lake.ErrNotFound, lake.ErrCorrupt)
		}
		holders = append(holders, h)
	}
	return holders
}

// syncBlobs copies the blobs that this coordinator is missing from the other coordinators.
func (n *Node) syncBlobs(ctx context.Context) error {
	if n.replica == nil {
		return nil
	}
	return n.replica.Sync(ctx)
}

// blobProxy returns the base URL of another coordinator that should handle a blob request, because the local disk is
// faulty or has no room for size more bytes. It returns "" if this coordinator should serve the request itself.
func (n *Node) blobProxy(ctx context.Context, size int64) string {
	if n.disk.Fault() == nil && !n.cfg.DiskFull() {
		if total, free := machine.DiskOf(n.cfg.DataDir); total == 0 || size <= free {
			return ""
		}
	}
	return n.members.HealthyPeerURL(ctx)
}
