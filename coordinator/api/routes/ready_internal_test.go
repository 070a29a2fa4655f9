package routes

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/membership"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// leaderless is a node that knows no leader.
type leaderless struct{ following }

func (leaderless) LeaderTerm() context.Context { return context.Background() }

func TestReady_ReportsWhetherClusterAcceptsWrites(t *testing.T) {
	for _, s := range []struct {
		name   string
		node   Consensus
		counts *membership.Majority
		status int
		part   string
	}{
		{"a leader", leading{}, nil, http.StatusOK, `"ready":true`},
		{"nothing counted yet", leaderless{}, nil, http.StatusServiceUnavailable, "no leader is known"},
		{"a lost majority", leaderless{}, &membership.Majority{Up: 1, Voters: 3}, http.StatusServiceUnavailable, "1 of 3 coordinators up, 2 needed"},
		{"an election", leaderless{}, &membership.Majority{Up: 2, Voters: 3}, http.StatusServiceUnavailable, "an election is in progress, and 2 of 3 coordinators are up"},
		{"full disks", leaderless{}, &membership.Majority{Up: 3, Voters: 3, Full: []string{"c1", "c3"}}, http.StatusServiceUnavailable, "the disk of c1, c3 is full"},
		{"one full disk", leaderless{}, &membership.Majority{Up: 3, Voters: 3, Full: []string{"c1"}}, http.StatusServiceUnavailable, "election is in progress"},
		{"a missed leader", leaderless{}, &membership.Majority{Up: 3, Voters: 3, OtherLeader: "c2"}, http.StatusServiceUnavailable, "follow c2"},
		{"a coordinator that joins", leaderless{}, &membership.Majority{}, http.StatusServiceUnavailable, "has not joined a cluster yet"},
	} {
		a := newAPI(Deps{
			ID: "c1", State: state.New(), Consensus: s.node, Logger: slog.New(slog.DiscardHandler),
			Election: FakeNode{Voters: s.counts},
		})
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ready", nil))
		if w.Code != s.status || !strings.Contains(w.Body.String(), s.part) {
			t.Errorf("%s: %d %s", s.name, w.Code, w.Body)
		}
	}
}

// A follower is ready only once it has caught up with the leader. Until then, it could not take over when other
// coordinators restart.
func TestReady_FailsUntilFollowerCatchesUp(t *testing.T) {
	t.Parallel()
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(wire.ReadyReply{Ready: true, Leader: "c2", Index: 7})
	}))
	defer leader.Close()
	a := newAPI(Deps{
		ID: "c1", State: state.New(), Consensus: leaderless{}, Logger: slog.New(slog.DiscardHandler),
		Election: FakeNode{Leader: leader.URL}, Transport: http.DefaultTransport,
	})
	ask := func(path string) (int, string) {
		w := httptest.NewRecorder()
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		return w.Code, w.Body.String()
	}
	apply := func(index uint64, level int) {
		env, err := state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level}, "test", "")
		if out := a.State.Apply(index, env); err != nil || out.Code != wire.OK {
			t.Fatalf("%v %v", out, err)
		}
	}
	apply(6, featurelevel.Oldest)
	if status, body := ask("/ready"); status != http.StatusServiceUnavailable || !strings.Contains(body, "c1 is behind: it has applied log entry 6, and the leader has applied entry 7") {
		t.Errorf("one entry behind: %d %s", status, body)
	}
	if status, body := ask("/live"); status != http.StatusOK || !strings.Contains(body, `"live":true`) {
		t.Errorf("one entry behind, live: %d %s", status, body)
	}
	apply(7, featurelevel.Newest)
	if status, body := ask("/ready"); status != http.StatusOK || !strings.Contains(body, `"leader":"c2"`) {
		t.Errorf("caught up: %d %s", status, body)
	}
	a.Local = FakeNode{HasFullDisk: true}
	if status, body := ask("/ready"); status != http.StatusServiceUnavailable || !strings.Contains(body, "the disk of coordinator c1 is full") {
		t.Errorf("with a full disk: %d %s", status, body)
	}
}

func TestProbes_FailUntilTheCoordinatorVotes(t *testing.T) {
	t.Parallel()
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(wire.ReadyReply{Ready: true, Leader: "c2"})
	}))
	defer leader.Close()
	for id, want := range map[string]int{"c1": http.StatusOK, "c3": http.StatusServiceUnavailable} {
		a := newAPI(Deps{
			ID: id, State: state.New(), Consensus: followingC2{}, Logger: slog.New(slog.DiscardHandler),
			Election: FakeNode{Leader: leader.URL}, Transport: http.DefaultTransport,
		})
		for _, path := range []string{"/ready", "/serving"} {
			w := httptest.NewRecorder()
			a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
			if w.Code != want {
				t.Errorf("%s of %s: status = %d (%s), want %d", path, id, w.Code, w.Body, want)
			}
		}
	}
}

// followingC2 is a follower in a cluster whose voters are c1 and the leader c2.
type followingC2 struct{ leaderless }

func (followingC2) Leader() (id, addr string) { return "c2", "" }

// A coordinator that is still reading its log responds to every request by saying that it is starting.
func TestStartup_RespondsThatCoordinatorIsStarting(t *testing.T) {
	for _, path := range []string{"/health", "/ready", "/invocations", "/v1/jobs", "/"} {
		w := httptest.NewRecorder()
		Unavailable("c1", "is starting").ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		var reply wire.Error
		if err := json.Unmarshal(w.Body.Bytes(), &reply); err != nil || w.Code != http.StatusServiceUnavailable || reply.Code != wire.CodeNoLeader || !strings.Contains(reply.Message, "c1 is starting") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	w := httptest.NewRecorder()
	Unavailable("c1", "is starting").ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/live", nil))
	if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `"starting":true`) {
		t.Errorf("/live: %d %s", w.Code, w.Body)
	}
}
