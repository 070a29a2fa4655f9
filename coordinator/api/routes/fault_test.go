package routes_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/membership"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Each error is mapped to the right API error code. Only internal errors are logged, and the log contains no student
// ID.
func TestErrors_MapToAPIErrorCodes(t *testing.T) {
	for _, c := range []struct {
		err  error
		code wire.Code
		log  bool
	}{
		{&wire.Error{Code: wire.CodeConflict, Message: "no"}, wire.CodeConflict, false},
		{fmt.Errorf("propose: %w", consensus.ErrNotLeader), wire.CodeNoLeader, false},
		{context.Canceled, wire.CodeNoLeader, false},
		{fmt.Errorf("manifest: %w", lake.ErrNotFound), wire.CodeNotFound, false},
		{errors.New("the disk is full"), wire.CodeInternal, true},
	} {
		var log bytes.Buffer
		s := &solo{state: state.New()}
		noQuorum := routes.FakeNode{Voters: &membership.Majority{Up: 1, Voters: 3}} // without a quorum, the API does not retry the request
		h := routes.New(routes.Deps{ID: "c1", Election: noQuorum, State: s.state, Consensus: s, Logger: slog.New(slog.NewTextHandler(&log, nil)), Routes: []route.Route{
			route.OnLeader("POST /v1/students/{student}/attempts", route.App, route.Raw(nil, nil, func(http.ResponseWriter, *http.Request) error { return c.err }), "").With(route.Idempotent),
		}})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/students/ann-smith/attempts", nil))
		if w.Code != c.code.Status() || service.APIError(c.err).Code != c.code || !strings.Contains(w.Body.String(), c.err.Error()) {
			t.Errorf("%v: %d %s", c.err, w.Code, w.Body)
		}
		if text := log.String(); (text != "") != c.log || strings.Contains(text, "ann-smith") || c.log && !strings.Contains(text, "/v1/students/{student}/attempts") {
			t.Errorf("%v: the log says %q", c.err, text)
		}
	}
}

// A coordinator that was paused still believes that it is the leader, but its state is stale. It must return neither a
// result nor "not found".
func TestRead_IsNotServedByStaleLeader(t *testing.T) {
	s := &solo{state: state.New(), lost: consensus.ErrNotLeader}
	h := routes.New(routes.Deps{ID: "c1", State: s.state, Consensus: s, Logger: slog.New(slog.DiscardHandler)})
	for _, path := range []string{"/v1/jobs", "/v1/jobs/missing", "/v1/models"} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if w.Code != wire.CodeNoLeader.Status() {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}
