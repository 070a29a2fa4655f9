package routes

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
)

// stalledLeader is a leader that cannot commit.
type stalledLeader struct{ leading }

func (stalledLeader) Stall() error                { return consensus.ErrStalled }
func (stalledLeader) Leader() (id, addr string)   { return "c1", "" }
func (stalledLeader) LeaderTerm() context.Context { return context.Background() }

// followerOfC1 is a follower that knows its leader.
type followerOfC1 struct{ leaderless }

func (followerOfC1) Leader() (id, addr string) { return "c1", "" }

// fixedMembers is a list of coordinators.
type fixedMembers struct {
	Members
	list []wire.Coordinator
}

func (m fixedMembers) List() []wire.Coordinator { return m.list }

func getFrom(t *testing.T, a *api, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := httptest.NewRecorder()
	a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
	return w
}

func TestStalledLeader_FailsOnlyReady(t *testing.T) {
	t.Parallel()
	log := slog.New(slog.DiscardHandler)
	leader := newAPI(Deps{
		ID: "c1", State: state.New(), Consensus: stalledLeader{}, Logger: log,
		Members: fixedMembers{list: []wire.Coordinator{{ID: "c1", Fault: "it cannot commit"}}},
	})
	server := httptest.NewServer(leader.mux)
	defer server.Close()
	follower := newAPI(Deps{
		ID: "c2", State: state.New(), Consensus: followerOfC1{}, Logger: log, Election: FakeNode{Leader: server.URL},
		Transport: server.Client().Transport, Members: fixedMembers{list: []wire.Coordinator{{ID: "c1"}}},
	})
	for _, a := range []*api{leader, follower} {
		for path, want := range map[string]int{"/ready": http.StatusServiceUnavailable, "/serving": http.StatusOK, "/live": http.StatusOK} {
			if got := getFrom(t, a, path); got.Code != want {
				t.Errorf("%s of %s = %d %s, want %d", path, a.ID, got.Code, got.Body, want)
			}
		}
		if got := getFrom(t, a, "/ready").Body.String(); !strings.Contains(got, "cannot commit") {
			t.Errorf("/ready of %s = %s, want the leader's reason", a.ID, got)
		}
		var list []wire.Coordinator
		if err := json.NewDecoder(getFrom(t, a, "/v1/coordinators").Body).Decode(&list); err != nil {
			t.Fatal(err)
		}
		if list[0].Fault == "" {
			t.Errorf("%s lists %+v, want the leader's fault", a.ID, list)
		}
	}
}

func TestServing_FailsForStalledAuditTrailOnlyWithHealthyPeer(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name                      string
		isStalled, hasHealthyPeer bool
		want                      int
	}{
		{name: "healthy", hasHealthyPeer: true, want: http.StatusOK},
		{name: "stalled alone", isStalled: true, hasHealthyPeer: true, want: http.StatusServiceUnavailable},
		{name: "stalled like the others", isStalled: true, want: http.StatusOK},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				log := slog.New(slog.DiscardHandler)
				disk := simnet.NewDisk(1)
				trail, err := audit.Open(audit.Config{Dir: t.TempDir(), Logger: log, StallTime: time.Second, BeforeWrite: disk.Write})
				if err != nil {
					t.Fatal(err)
				}
				defer trail.Close() //nolint:errcheck // the test is over
				defer disk.Heal()
				if tc.isStalled {
					disk.Freeze()
				}
				go trail.Append(wire.AuditLine{}) //nolint:errcheck // only its duration matters
				<-time.After(time.Minute)
				a := newAPI(Deps{State: state.New(), Logger: log, Audit: trail, Local: FakeNode{HealthyPeer: tc.hasHealthyPeer}})
				a.hasServed.Store(true)
				if got := getFrom(t, a, "/serving"); got.Code != tc.want {
					t.Errorf("/serving = %d %s, want %d", got.Code, got.Body, tc.want)
				}
			})
		})
	}
}
