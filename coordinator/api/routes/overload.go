package routes

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/service"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// retryAfter is the Retry-After header of a shed request, in seconds. Clients add their own jitter.
const retryAfter = "1"

// routeClass returns the admission class of a route. It also exempts the routes of nodes and admins, because without
// TLS these callers cannot be recognized by their identity.
func routeClass(rt route.Route) admission.Class {
	pattern := rt.Pattern
	switch {
	case rt.Has(route.Idempotent):
		return admission.Students
	case strings.HasSuffix(pattern, "/invocations"):
		return admission.Predictions
	case rt.Callers&route.Anonymous != 0, // probes, logins and the files of the web UI
		rt.Callers&(route.Operator|route.Viewer|route.App) == 0, rt.Has(route.Own), // nodes and admins
		rt.Has(route.Large), rt.Reply == any(route.Octets), strings.Contains(pattern, "/v1/blobs/"), // transfers
		pattern == "GET /metrics", pattern == "GET /v1/status", strings.HasSuffix(pattern, "/checkup"): // monitoring
		return admission.Exempt
	}
	return admission.Management
}

// admissionClassifier returns a function that gives the admission class of an authorized request to a route.
func admissionClassifier(rt route.Route) func(*http.Request) admission.Class {
	class := routeClass(rt)
	canBlock := slices.ContainsFunc(rt.Query, func(p route.Parameter) bool { return p.Name == route.Wait.Name })
	return func(r *http.Request) admission.Class {
		if id := access.Of(r.Context()); id.Proven && (id.Role == wire.AccessAdmin || id.Role == wire.AccessNode) {
			return admission.Exempt
		}
		if canBlock {
			if q, err := parseQuery(r); err == nil && q.wait > 0 {
				return admission.Exempt // a blocking query is mostly idle, and maxConcurrentRequests already limits their number
			}
		}
		return class
	}
}

// isForwarded reports whether another coordinator has admitted and forwarded a request.
func (a *api) isForwarded(r *http.Request) bool {
	if r.Header.Get(headerForwarded) == "" {
		return false
	}
	role, _ := peerOf(r)
	return role == wire.RoleCoordinator || a.isOpen(r)
}

// serve calls a handler unless the caller has too many requests in progress or the coordinator is overloaded. A rejected
// request's body is not parsed: net/http discards it and keeps the connection open.
func (a *api) serve(class admission.Class, h route.Func, w http.ResponseWriter, r *http.Request) error {
	arrived := time.Now()
	isForwarded := a.isForwarded(r)
	ctx, done, err := a.awaitTurn(r.Context(), class, isForwarded)
	if err == nil {
		defer done()
		return h(w, r.WithContext(ctx))
	}
	if service.APIError(err).Code == wire.CodeTooMany {
		w.Header().Set("Retry-After", retryAfter)
		if !isForwarded { // a forwarded request occupies a slot of its follower
			a.Admission.HoldRejection(r.Context(), arrived)
		}
	}
	return err
}

// awaitTurn blocks until the caller's limit and the admission control let a request run. The caller serves it with the returned
// context, and then calls done. A rejected request counts toward neither limit.
func (a *api) awaitTurn(ctx context.Context, class admission.Class, isForwarded bool) (_ context.Context, done func(), err error) {
	uncount, err := a.inFlight.begin(access.Of(ctx))
	if err != nil {
		return ctx, nil, err
	}
	ctx, release, err := a.Admission.Admit(ctx, class, isForwarded)
	if errors.Is(err, admission.ErrOverloaded) {
		err = &wire.Error{Code: wire.CodeTooMany, Message: "the cluster is overloaded and did not process the request: retry it later"}
	}
	if err != nil {
		uncount()
		return ctx, nil, err
	}
	return ctx, func() {
		release()
		uncount()
	}, nil
}
