package worker

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/worker/collective"
)

// peerWatch holds the workers to which a task could not connect promptly. The worker pings them until they respond, even after the
// task has ended, and reports the unreachable workers by registering again. The methods are safe for concurrent use.
type peerWatch struct {
	added chan struct{} // signals a call of add

	mu    sync.Mutex          // guards links
	links map[string]peerLink // by node ID
}

// peerLink is the state of the link to a watched worker.
type peerLink struct {
	session  string // the peer's session during the pings
	isBroken bool
	contrary int // number of consecutive pings that contradict isBroken
}

// ping is the result of a ping to a worker, as the coordinator listed it before the ping. It is the zero value for a worker that
// does not run.
type ping struct {
	session   string
	hasFailed bool
}

// after returns the link's state after a ping, and whether the link needs further pings. A verdict changes after the given number of
// consecutive pings, so that a link that loses packets does not flap.
func (l peerLink) after(p ping, pingsPerVerdict int) (next peerLink, isWatched bool) {
	if l.session != p.session {
		l = peerLink{session: p.session}
	}
	if p.hasFailed == l.isBroken {
		l.contrary = 0
	} else {
		l.contrary++
	}
	if l.contrary >= pingsPerVerdict {
		l.isBroken = p.hasFailed
		l.contrary = 0
	}
	return l, l.isBroken || p.hasFailed
}

// pingsPerVerdict returns the number of pings that take longer than a lease. A peer that is paused for all of them has lost its
// session, so the coordinator ignores the verdict.
func pingsPerVerdict(lease time.Duration) int {
	const expiryDelay = 500 * time.Millisecond // the leader looks for expired leases only at intervals
	return int((lease+expiryDelay)/collective.ProbeTime) + 1
}

func newPeerWatch() *peerWatch {
	return &peerWatch{added: make(chan struct{}, 1), links: map[string]peerLink{}}
}

// add begins to watch a worker, unless it is watched already. It never blocks.
func (w *peerWatch) add(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, isWatched := w.links[node]; !isWatched {
		w.links[node] = peerLink{}
	}
	select {
	case w.added <- struct{}{}:
	default: // a signal is already pending
	}
}

// watched returns the IDs of the watched workers.
func (w *peerWatch) watched() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Collect(maps.Keys(w.links))
}

// record applies the pings, in the order of nodes, all at once. The leader thus learns of a worker's broken links together.
func (w *peerWatch) record(nodes []string, pings []ping, pingsPerVerdict int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for k, node := range nodes {
		link, isWatched := w.links[node].after(pings[k], pingsPerVerdict)
		w.links[node] = link
		if !isWatched {
			delete(w.links, node)
		}
	}
}

// unreachable returns the peers whose links are broken, sorted by ID.
func (w *peerWatch) unreachable() (peers []wire.UnreachablePeer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, node := range slices.Sorted(maps.Keys(w.links)) {
		if link := w.links[node]; link.isBroken {
			peers = append(peers, wire.UnreachablePeer{Node: node, Session: link.session})
		}
	}
	return peers
}

// watchPeer is task.Env.WatchPeer.
func (n *Node) watchPeer(node string) {
	if node != n.cfg.ID {
		n.peers.add(node)
	}
}

// pingWatchedPeers pings the watched workers every collective.ProbeTime, until ctx ends.
func (n *Node) pingWatchedPeers(ctx context.Context) {
	for ctx.Err() == nil {
		if nodes := n.peers.watched(); len(nodes) > 0 {
			n.checkPeers(ctx, nodes)
			continue
		}
		select {
		case <-n.peers.added:
		case <-ctx.Done():
		}
	}
}

// checkPeers pings workers once, and records the results. It takes at least collective.ProbeTime, so that a brief outage cannot
// fail several pings. It does nothing while the coordinator is unavailable, because no lease expires then.
func (n *Node) checkPeers(ctx context.Context, nodes []string) {
	call, cancel := context.WithTimeout(ctx, callWait)
	listed, err := n.cfg.API.Nodes(call)
	cancel()
	if err != nil {
		sleep.For(ctx, collective.ProbeTime)
		return
	}

	pings := make([]ping, len(nodes))
	var pinging sync.WaitGroup
	for _, peer := range listed {
		k := slices.Index(nodes, peer.ID)
		if k < 0 || peer.Status == wire.NodeDown {
			continue
		}
		pinging.Go(func() {
			err := collective.Ping(ctx, n.cfg.Dial, peer.Addr)
			pings[k] = ping{session: peer.Session, hasFailed: err != nil}
		})
	}
	isComplete := sleep.For(ctx, collective.ProbeTime)
	pinging.Wait()
	if !isComplete {
		return
	}

	before := n.peers.unreachable()
	n.peers.record(nodes, pings, pingsPerVerdict(n.leaseDuration()))
	if after := n.peers.unreachable(); !slices.Equal(before, after) {
		n.logUnreachable(after)
		n.renewSoon()
	}
}

func (n *Node) logUnreachable(peers []wire.UnreachablePeer) {
	if len(peers) == 0 {
		n.log.Info("no other worker is unreachable any more")
		return
	}
	var nodes []string
	for _, peer := range peers {
		nodes = append(nodes, peer.Node)
	}
	n.log.Warn("cannot connect to other workers; check their advertise settings and the firewall", "peers", nodes)
}
