package coordinator

import (
	"context"
	"time"

	"cohort/coordinator/cluster/blobs"
	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/ops/retention"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/sleep"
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
		Leftovers: leftoverList{node: n, lister: new(blobrefs.Lister)},
		IsErased:  func(hash string) bool { return n.core.State.Read().IsErased(hash) },
	})
	n.core.Blobs = n.replica
}

// leftoverList implements blobs.Leftovers.
type leftoverList struct {
	node   *Node
	lister *blobrefs.Lister
}

func (l leftoverList) Has(hash string) bool { return l.node.core.State.Read().IsLeftover(hash) }

// DroppedWeights reads only local manifests, because a read of the replicated store would copy deleted manifests back.
func (l leftoverList) DroppedWeights(ctx context.Context) map[string]bool {
	return retention.DroppedWeights(ctx, l.node.core.State.Read(), l.node.replica.Own)
}

func (l leftoverList) Referenced(ctx context.Context) (map[string]bool, error) {
	all, err := l.lister.List(ctx, l.node.core.State.Read(), l.node.replica.Get)
	referenced := map[string]bool{}
	for _, b := range all {
		referenced[b.Hash] = true
	}
	return referenced, err
}

func (l leftoverList) Update(ctx context.Context, c wire.UpdateLeftovers) error {
	return l.node.members.ClientFor(l.node.cfg.HTTPAddr).UpdateLeftovers(ctx, c)
}

// copyBlobs keeps copying the blobs that this coordinator is missing. It first waits for the state, which says what must not be copied.
func (n *Node) copyBlobs(ctx context.Context) {
	for !n.consensus.CaughtUp() {
		if !sleep.For(ctx, 100*time.Millisecond) {
			return
		}
	}
	n.replica.Run(ctx)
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
