package routes

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"cohort/coordinator/api/admission"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
)

// retryAfter is the Retry-After header of a shed request, in seconds. Clients add their own jitter.
const retryAfter = "1"

// routeClass returns the admission class of a route. Without TLS, the route is the only sign that a request is from a
// node or an admin.
func routeClass(pattern string) admission.Class {
	route := routes[pattern]
	switch {
	case route.traits&idempotent != 0:
		return admission.Students
	case strings.HasSuffix(pattern, "/invocations"):
		return admission.Predictions
	case route.callers&stranger != 0, // probes, logins and the files of the web UI
		route.callers&(operator|viewer|app) == 0, route.traits&own != 0, // nodes and admins
		route.traits&large != 0, route.reply == any(octets), strings.Contains(pattern, "/v1/blobs/"), // transfers
		pattern == "GET /metrics", pattern == "GET /v1/status", strings.HasSuffix(pattern, "/checkup"): // monitoring
		return admission.Exempt
	}
	return admission.Management
}

// classifier returns a function that gives the admission class of an authorized request to a route.
func classifier(pattern string) func(*http.Request) admission.Class {
	class := routeClass(pattern)
	canBlock := slices.ContainsFunc(routes[pattern].query, func(p parameter) bool { return p.name == wait.name })
	return func(r *http.Request) admission.Class {
		if id := access.Of(r.Context()); id.Proven && (id.Role == wire.AccessAdmin || id.Role == wire.AccessNode) {
			return admission.Exempt
		}
		if canBlock {
			if q, err := parseQuery(r); err == nil && q.wait > 0 {
				return admission.Exempt // a blocking query is idle; underWay limits their number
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

// serveAdmitted calls a handler when it is the request's turn. A rejected request's body is not parsed: net/http
// discards it and keeps the connection open.
func (a *api) serveAdmitted(class admission.Class, h handler, w http.ResponseWriter, r *http.Request) error {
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
