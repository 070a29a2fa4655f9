package membership

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// A voter that lags behind the leader must not take over, because it could not serve requests. Another voter takes
// over, or the transfer waits until the lagging voter has caught up.
func TestLeadershipTransfer_SkipsLaggingVoter(t *testing.T) {
	t.Parallel()
	n := &Node{Config: Config{Core: service.Core{ID: "c1", State: state.New()}, Transport: &http.Transport{}}, peers: openPeers("", nil, slog.New(slog.DiscardHandler))}
	defer n.Transport.CloseIdleConnections()
	env, err := state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel}, "test", "")
	if err != nil {
		t.Fatal(err)
	}
	n.State.Apply(10, env)
	var behind atomic.Uint64 // c2's applied index
	behind.Store(9)
	for id, applied := range map[string]func() uint64{"c2": behind.Load, "c3": func() uint64 { return 10 }} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = json.NewEncoder(w).Encode(wire.StatusReply{Node: id, Index: applied()})
		}))
		defer s.Close()
		n.peers.update(map[string]address{id: {HTTP: strings.TrimPrefix(s.URL, "http://")}}, nil)
	}
	within := func(d time.Duration, voters ...string) string {
		ctx, cancel := context.WithTimeout(t.Context(), d)
		defer cancel()
		return n.awaitSuccessor(ctx, voters)
	}
	if got := within(time.Minute, "c2", "c3"); got != "c3" {
		t.Errorf("%q takes over, want c3", got)
	}
	if got := within(3*successorInterval, "c2"); got != "" {
		t.Errorf("%q takes over, which is behind", got)
	}
	behind.Store(11)
	if got := within(time.Minute, "c2"); got != "c2" {
		t.Errorf("%q takes over, want c2, which has caught up", got)
	}
}
