package routes

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/auth/access"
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

// serveAdmitted calls a handler once admission control lets the request through. A rejected request's body is not
// parsed: net/http discards it and keeps the connection open.
func (a *api) serveAdmitted(class admission.Class, h route.Func, w http.ResponseWriter, r *http.Request) error {
	ctx, done, err := a.Admission.Admit(r.Context(), class, a.isForwarded(r))
	if errors.Is(err, admission.ErrOverloaded) {
		w.Header().Set("Retry-After", retryAfter)
		return &wire.Error{Code: wire.CodeTooMany, Message: "the cluster is overloaded and did not process the request: retry it later"}
	}
	if err != nil {
		return err
	}
	defer done()
	return h(w, r.WithContext(ctx))
}
