package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// BrokenLink is a pair of running workers that cannot work in one round.
type BrokenLink struct {
	From, To string // From cannot connect to To
	IsMutual bool   // To cannot connect to From either; From is then the smaller ID
	Since    int64  // time of the first report, in Unix milliseconds on the leader's clock
}

// BrokenLinks returns each pair of the nodes whose link is broken, sorted by From and To. A report counts only while its peer keeps
// the session that was checked. A worker that was merely paused loses that session together with its lease.
func BrokenLinks(nodes []*wire.Node) (links []BrokenLink) {
	sessions := map[string]string{}
	for _, n := range nodes {
		if n.Status != wire.NodeDown {
			sessions[n.ID] = n.Session
		}
	}
	reports := map[[2]string]int64{}
	for _, n := range nodes {
		for _, peer := range n.UnreachablePeers {
			if n.Status != wire.NodeDown && sessions[peer.Node] == peer.Session {
				reports[[2]string{n.ID, peer.Node}] = peer.Since
			}
		}
	}

	for ends, since := range reports {
		from, to := ends[0], ends[1]
		reverseSince, isMutual := reports[[2]string{to, from}]
		if isMutual && from >= to {
			continue
		}
		if isMutual {
			since = min(since, reverseSince)
		}
		links = append(links, BrokenLink{From: from, To: to, IsMutual: isMutual, Since: since})
	}
	slices.SortFunc(links, func(a, b BrokenLink) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return links
}

// datePeers returns the unreachable peers to store for a registering node. A peer keeps its time from the old record, which is nil for
// a new node.
func (t *tx) datePeers(reported []wire.UnreachablePeer, old *wire.Node) (peers []wire.UnreachablePeer) {
	if t.level() < featurelevel.UnreachablePeers {
		return nil
	}
	known := map[[2]string]int64{}
	if old != nil {
		for _, peer := range old.UnreachablePeers {
			known[[2]string{peer.Node, peer.Session}] = peer.Since
		}
	}
	for _, peer := range reported {
		peer.Since = cmp.Or(known[[2]string{peer.Node, peer.Session}], t.now)
		peers = append(peers, peer)
	}
	return peers
}
