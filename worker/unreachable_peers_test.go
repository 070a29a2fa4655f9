package worker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestPeerLink_ChangesItsVerdictOnlyAfterConsecutivePings(t *testing.T) {
	failed := ping{session: "s", hasFailed: true}
	passed := ping{session: "s"}
	for name, c := range map[string]struct {
		pings                   []ping
		wantBroken, wantWatched bool
	}{
		"the peer responds":          {pings: []ping{failed, failed, passed}},
		"too few failures":           {pings: []ping{failed, failed}, wantWatched: true},
		"enough failures":            {pings: []ping{failed, failed, failed}, wantBroken: true, wantWatched: true},
		"a peer that lost its lease": {pings: []ping{failed, failed, {session: "new", hasFailed: true}}, wantWatched: true},
		"a peer that is down":        {pings: []ping{failed, failed, failed, {}}},
		"a repair":                   {pings: []ping{failed, failed, failed, passed, passed, passed}},
		"a link that loses packets": {
			pings: []ping{failed, failed, failed, passed, passed, failed, passed}, wantBroken: true, wantWatched: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			var link peerLink
			var isWatched bool
			for _, p := range c.pings {
				link, isWatched = link.after(p, 3)
			}
			if link.isBroken != c.wantBroken {
				t.Errorf("broken = %t, want %t", link.isBroken, c.wantBroken)
			}
			if isWatched != c.wantWatched {
				t.Errorf("watched = %t, want %t", isWatched, c.wantWatched)
			}
		})
	}
}

func TestPingsPerVerdict_OutlastALease(t *testing.T) {
	for lease, want := range map[time.Duration]int{5 * time.Second: 3, 5900 * time.Millisecond: 4, 30 * time.Second: 16} {
		if got := pingsPerVerdict(lease); got != want {
			t.Errorf("lease of %s: got %d pings, want %d", lease, got, want)
		}
	}
}

func TestRegister_ReportsAWatchedPeerWhileItRunsAndIsUnreachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		listWorkers := func(status wire.NodeStatus) {
			c.update(func() {
				c.peers = nil
				for _, id := range []string{"w1", "w2", "w3"} {
					c.peers = append(c.peers, wire.NodeView{Node: wire.Node{ID: id, Session: "s", Status: status}})
				}
			})
		}
		expect := func(what string, after time.Duration, want ...wire.UnreachablePeer) {
			t.Helper()
			if diff := cmp.Diff(want, c.registeredAfter(after).UnreachablePeers); diff != "" {
				t.Errorf("%s (-want +got):\n%s", what, diff)
			}
		}
		listWorkers(wire.NodeReady)
		n := startNode(t, c) // all its connections fail at once
		defer closeNode(t, c, n)
		n.watchPeer("w1")
		n.watchPeer("w2")
		expect("within a lease", c.lease)
		expect("later", time.Minute, wire.UnreachablePeer{Node: "w2", Session: "s"})
		listWorkers(wire.NodeDown)
		expect("after the peer has stopped", time.Minute)
	})
}

func TestReports_KeepLinksAcrossProgress(t *testing.T) {
	r := newReports(newCluster())
	token := wire.TokenOf{Task: "t", Token: 1}
	want := wire.Links{"w2": false}
	r.setLinks(token, want)
	r.setProgress(token, wire.Progress{Message: "working"})
	got, _, _ := r.take(token)
	if diff := cmp.Diff(want, got.Links); diff != "" {
		t.Errorf("links (-want +got):\n%s", diff)
	}
}
