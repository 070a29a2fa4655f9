package routes

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dataplane/support/sleep"
)

// relayProbe is the interval and the timeout of the liveness checks during a relayed request. The request itself
// has no timeout, because verifying a long audit trail can take minutes.
const relayProbe = 1500 * time.Millisecond

// relayOf returns a copy of the GET or POST route rt under /v1/coordinators/{id}. The copy relays each request to coordinator
// id. Clients behind a load balancer have no other way to reach a specific coordinator.
func (a *api) relayOf(rt route.Route) route.Route {
	_, path, _ := strings.Cut(rt.Pattern, " ")
	prefixes := strings.NewReplacer("GET /v1", "GET /v1/coordinators/{id}", "POST /v1", "POST /v1/coordinators/{id}")
	h := rt.Handler
	h.Serve = func(w http.ResponseWriter, r *http.Request) error { return a.relay(w, r, r.PathValue("id"), path) }
	return route.Anywhere(prefixes.Replace(rt.Pattern), rt.Callers, h, "Relay "+path+" to the specified coordinator")
}

// relay sends a request without its body to a path of a coordinator, with the caller's identity, and copies the response.
func (a *api) relay(w http.ResponseWriter, r *http.Request, id, path string) error {
	if id == a.ID {
		local := r.Clone(r.Context())
		local.URL.Path = path
		local.URL.RawPath = ""
		a.mux.ServeHTTP(w, local)
		return nil
	}
	all := a.Members.List()
	k := slices.IndexFunc(all, func(c wire.Coordinator) bool { return c.ID == id })
	if k < 0 {
		return notFound("coordinator", id)
	}
	base := "http://" + all[k].HTTP
	ctx, cancel := context.WithCancel(r.Context())
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		defer cancel()
		a.awaitUnresponsive(ctx, base)
	}()
	err := a.copyFrom(ctx, w, r, base+path+"?"+r.URL.RawQuery)
	cancel()
	<-watched
	if err != nil {
		a.Logger.Debug("a relayed request failed", "to", id, "error", err)
		return &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator " + id + " " + phrase.NoResponse.Format() + " to coordinator " + a.ID}
	}
	return nil
}

// copyFrom requests a URL on behalf of the sender of r, and writes the response to w.
func (a *api) copyFrom(ctx context.Context, w http.ResponseWriter, r *http.Request, url string) error {
	out, err := http.NewRequestWithContext(ctx, r.Method, url, nil)
	if err != nil {
		return err
	}
	out.Header = r.Header.Clone()
	if err := forwardIdentity(r, out.Header); err != nil {
		return err
	}
	reply, err := a.Transport.RoundTrip(out) //nolint:bodyclose // copyResponse closes it
	if err != nil {
		return err
	}
	return copyResponse(w, reply)
}

// awaitUnresponsive returns when the coordinator at a base URL fails a liveness check, or ctx ends.
func (a *api) awaitUnresponsive(ctx context.Context, base string) {
	client := http.Client{Transport: a.Transport, Timeout: relayProbe}
	for sleep.For(ctx, relayProbe) {
		probe, err := http.NewRequestWithContext(ctx, http.MethodGet, base+"/live", nil)
		if err != nil {
			return
		}
		reply, err := client.Do(probe)
		if err != nil || reply.Body.Close() != nil {
			return
		}
	}
}
