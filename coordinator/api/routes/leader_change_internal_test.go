package routes

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/membership"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func TestHandleAcrossLeaders_RetriesOnlyLeaderChanges(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		err           error
		size          int
		up            int
		status, tries int
	}{
		"leadership transfer":  {consensus.ErrNotLeader, 10, 3, http.StatusOK, 2},
		"unknown outcome":      {consensus.ErrUnknown, 10, 3, http.StatusOK, 2},
		"no quorum":            {consensus.ErrNotLeader, 10, 1, http.StatusServiceUnavailable, 1},
		"another cause of 503": {&wire.Error{Code: wire.CodeNoLeader}, 10, 3, http.StatusServiceUnavailable, 1},
		"large body":           {consensus.ErrNotLeader, maxBody + 10, 3, http.StatusServiceUnavailable, 1},
	} {
		tries := 0
		serve := func(_ http.ResponseWriter, r *http.Request) error {
			if n, err := io.Copy(io.Discard, r.Body); err != nil || n != int64(c.size) {
				return fmt.Errorf("got %d bytes, want %d", n, c.size)
			}
			if tries++; tries == 1 {
				return c.err
			}
			return nil
		}
		a := newAPI(Deps{
			State: state.New(), Consensus: leading{}, Logger: slog.New(slog.DiscardHandler),
			Election: FakeNode{Voters: &membership.Majority{Up: c.up, Voters: 3}},
			Routes:   []route.Route{route.OnLeader("POST /v1/students/{student}/attempts", route.App, route.Raw(nil, nil, serve), "").With(route.Idempotent | route.Large)},
		})
		w, body := httptest.NewRecorder(), strings.NewReader(strings.Repeat(" ", c.size))
		a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/students/ann/attempts", body))
		if w.Code != c.status || tries != c.tries {
			t.Errorf("%s: got status %d after %d tries, want %d after %d: %s", name, w.Code, tries, c.status, c.tries, w.Body)
		}
	}
}

func TestServing_FailsDuringShutdown(t *testing.T) {
	t.Parallel()
	a := newAPI(Deps{State: state.New(), Logger: slog.New(slog.DiscardHandler), Local: FakeNode{IsStopping: true}})
	a.hasServed.Store(true)
	w := httptest.NewRecorder()
	a.mux.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/serving", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("got status %d, want 503", w.Code)
	}
}
