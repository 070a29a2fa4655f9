package routes

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func TestRefuseDuringStall_RefusesOnlyUsersWrites(t *testing.T) {
	t.Parallel()
	a := &api{Deps: Deps{Consensus: stalledLeader{}}}
	for _, tc := range []struct {
		name, method, caller string
		callers              route.Callers
		traits               route.Traits
		isRefused            bool
	}{
		{name: "attempt", method: http.MethodPost, callers: route.App, isRefused: true},
		{name: "correction", method: http.MethodPut, callers: route.App, isRefused: true},
		{name: "read", method: http.MethodGet, callers: route.App},
		{name: "read with POST", method: http.MethodPost, callers: route.App, traits: route.ReadOnly},
		{name: "lease renewal", method: http.MethodPost, callers: route.Worker},
		{name: "task that promotes", method: http.MethodPost, callers: route.Operators | route.Worker, caller: "worker w1"},
		{name: "removal of a coordinator", method: http.MethodPost, callers: route.Admin, traits: route.DuringStall},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			rt := route.Route{Leader: true, Callers: tc.callers, Traits: tc.traits}
			rt.Serve = func(http.ResponseWriter, *http.Request) error { return nil }
			ctx := access.With(t.Context(), access.Identity{Name: tc.caller})
			err := a.refuseDuringStall(rt)(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, tc.method, "/", nil))
			if got := err != nil; got != tc.isRefused {
				t.Errorf("error = %v, want a refusal: %t", err, tc.isRefused)
			}
		})
	}
}

// stallingLeader is a leader that stalls during each request.
type stallingLeader struct{ leading }

func (stallingLeader) Committing() context.Context {
	ctx, stall := context.WithCancelCause(context.Background())
	stall(consensus.ErrStalled)
	return ctx
}

func TestRefuseDuringStall_ReleasesWaitingWrite(t *testing.T) {
	t.Parallel()
	a := &api{Deps: Deps{Consensus: stallingLeader{}}}
	rt := route.Route{Leader: true, Callers: route.App}
	rt.Serve = func(_ http.ResponseWriter, r *http.Request) error {
		<-r.Context().Done()
		return r.Context().Err()
	}
	w := httptest.NewRecorder()
	err := markLeaderChange(a.refuseDuringStall(rt))(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil))
	reply := service.APIError(err)
	if reply.Code != wire.CodeNoLeader {
		t.Errorf("code = %q, want %q", reply.Code, wire.CodeNoLeader)
	}
	if want := "may still take effect"; !strings.Contains(reply.Message, want) {
		t.Errorf("message = %q, want it to contain %q", reply.Message, want)
	}
	if hasLeaderChanged(w) {
		t.Error("the response is marked for a retry, which would replace its message")
	}
}
