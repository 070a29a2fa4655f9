package routes

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// register adds a route to the mux, wrapped in the access checks and the request limits.
func (a *api) register(rt route.Route) {
	a.routes[rt.Pattern] = rt
	h := a.withForwarding(rt)
	classOf := admissionClassifier(rt)
	a.mux.HandleFunc(rt.Pattern, func(w http.ResponseWriter, r *http.Request) {
		r, err := a.admit(&rt, r)
		if err == nil {
			err = a.checkHost(r)
		}
		if err == nil {
			err = a.checkOrigin(&rt, r)
		}
		if err == nil {
			err = limitBody(&rt, w, r)
		}
		if err == nil {
			err = a.serve(classOf(r), h, w, r)
		}
		if err != nil {
			a.recordRefusal(r, err)
			a.writeError(w, r, err)
		}
	})
}

// withForwarding wraps a route's handler so that requests are forwarded to another coordinator when necessary. Only the
// coordinator that finally serves a request records it in the audit trail.
func (a *api) withForwarding(rt route.Route) route.Func {
	serve := a.refuseDuringStall(rt)
	if rt.Leader && rt.Has(route.Idempotent) {
		return a.acrossLeaders(a.recordRequests(rt, markLeaderChange(serve)))
	}
	h := a.recordRequests(rt, serve)
	switch {
	case rt.Leader:
		return a.onLeader(h, a.forward)
	case rt.Has(route.NeedsDisk):
		return a.onHealthyDisk(h)
	}
	return h
}

// recordRequests wraps h so that requests for student data are recorded in the audit trail.
func (a *api) recordRequests(rt route.Route, h route.Func) route.Func {
	write := rt.Has(route.WritesStudents)
	if a.Audit == nil || (!write && !rt.Has(route.ReadsStudents|route.MayBePrivate)) {
		return h
	}
	withErrors := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := h(w, r); err != nil {
			a.writeError(w, r, err)
		}
	})
	next := a.Audit.Record(withErrors, write)
	if rt.Has(route.MayBePrivate) {
		next = a.Audit.RecordNoted(withErrors)
	}
	return func(w http.ResponseWriter, r *http.Request) error {
		if access.Of(r.Context()).IsNode() {
			return h(w, r)
		}
		next.ServeHTTP(w, r)
		return nil
	}
}

// onLeader returns a handler that calls h if this node is the leader, and otherwise calls forward. Before a read, a
// majority must confirm the leadership, because a leader that was paused may not know yet that it was replaced.
func (a *api) onLeader(h, forward route.Func) route.Func {
	return func(w http.ResponseWriter, r *http.Request) error { //nolint:contextcheck // losing leadership also cancels the request
		leaderCtx, ok := a.Consensus.Serving()
		if !ok {
			return forward(w, r)
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		defer context.AfterFunc(leaderCtx, func() { cancel(context.Cause(leaderCtx)) })() //nolint:contextcheck // losing leadership also cancels the request
		if a.routes[r.Pattern].IsRead(r) {
			if err := a.Consensus.VerifyLeader(ctx); err != nil {
				return err
			}
			// This node may have lost and regained leadership since leaderCtx was obtained. Its state may then lack
			// entries that another leader committed in between.
			if current, _ := a.Consensus.Serving(); current != leaderCtx {
				return consensus.ErrNotLeader
			}
		}
		return h(w, r.WithContext(ctx))
	}
}

// writeError writes an error response. Internal errors are logged with the route's pattern rather than the path, which
// may contain a student ID.
func (a *api) writeError(w http.ResponseWriter, r *http.Request, err error) {
	reply := service.APIError(err)
	if reply.Code == wire.CodeInternal {
		a.Logger.Warn("request failed", "method", r.Method, "page", r.Pattern, "error", err)
	}
	if reply.Code == wire.CodeUnauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	if write := a.routes[r.Pattern].WriteError; write != nil {
		write(w, reply)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if r.Method == http.MethodHead {
		w.Header().Set(wire.HeaderError, strings.Join(strings.Fields(reply.Message), " "))
	}
	w.WriteHeader(reply.Code.Status())
	if r.Method != http.MethodHead {
		_ = json.NewEncoder(w).Encode(reply) // fails only if the client has disconnected
	}
}
