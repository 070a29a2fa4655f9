// Package route declares the endpoints of the HTTP API. One [Route] value has everything that the router, the access
// checks, the audit trail and the OpenAPI description know about an endpoint.
package route

import (
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/wire"
)

// Route is an endpoint of the API. [Anywhere] and [OnLeader] create it.
type Route struct {
	Handler
	Pattern string // a pattern of http.ServeMux
	Callers Callers
	Traits  Traits
	Leader  bool   // the leader serves it, and other coordinators forward the request
	Summary string // one line for the OpenAPI description; empty for the files of the web UI

	// WriteError writes errors in the format of another protocol, such as MLflow's. The router also uses it for failed
	// access checks and for a lost leader. If it is nil, errors are written as a wire.Error.
	WriteError func(w http.ResponseWriter, e *wire.Error)
	// ReadsWithPOST recognizes the POST requests that commit nothing, on a route that also serves writes. It may be nil.
	ReadsWithPOST func(r *http.Request) bool
}

// Anywhere declares a route that every coordinator serves from its own state, which may be stale.
func Anywhere(pattern string, callers Callers, h Handler, summary string, query ...Parameter) Route {
	h.Query = append(slices.Clip(query), h.Query...)
	return Route{Handler: h, Pattern: pattern, Callers: callers, Summary: summary}
}

// OnLeader declares a linearizable route, which the leader serves. A majority confirms the leadership before a read,
// and the request's context ends with the leadership.
func OnLeader(pattern string, callers Callers, h Handler, summary string, query ...Parameter) Route {
	r := Anywhere(pattern, callers, h, summary, query...)
	r.Leader = true
	return r
}

// With returns the route with additional traits.
func (r Route) With(t Traits) Route {
	r.Traits |= t
	return r
}

// Has reports whether the route has any of the traits.
func (r Route) Has(t Traits) bool { return r.Traits&t != 0 }

// IsRead reports whether a request to the route commits nothing.
func (r Route) IsRead(request *http.Request) bool {
	if request.Method == http.MethodPost && r.ReadsWithPOST != nil {
		return r.ReadsWithPOST(request)
	}
	return request.Method == http.MethodGet || request.Method == http.MethodHead || r.Has(ReadOnly)
}

// Callers is a set of the kinds of callers that may use a route.
type Callers uint16

// The kinds of callers. The node role is divided into three kinds, because workers and coordinators use different
// routes, and the holder of a join token may only request a certificate.
const (
	Admin Callers = 1 << iota
	Operator
	Researcher
	Viewer
	Teacher
	App
	Worker
	Coordinator
	Joining
	Anonymous // has neither a token nor a certificate

	Anyone      = Known | Joining | Anonymous
	Known       = Readers | Teacher | App
	Readers     = Researchers | Viewer | Worker | Coordinator
	Researchers = Operators | Researcher
	Operators   = Admin | Operator
)

// Traits is a set of properties that change how the router treats a route.
type Traits uint16

// The traits of routes.
const (
	Own            Traits = 1 << iota // a worker may use the route only with its own node ID
	Large                             // the request body has no size limit or overall deadline
	ReadsStudents                     // requests are recorded in the audit trail, unless they come from nodes
	WritesStudents                    // like ReadsStudents, but requests are served even if recording fails
	Shared                            // web pages from the configured origins may use the route (CORS)
	Idempotent                        // requests are retried if the leader changes
	ReadOnly                          // a POST route that commits nothing, so leadership must be verified as for a GET
	Relayed                           // also served under /v1/coordinators/{id}, which relays to a specific coordinator
	NeedsDisk                         // a coordinator with a failing disk forwards requests to another coordinator
	MayBePrivate                      // like ReadsStudents, but only for requests whose handler calls service.NoteTarget
	DuringStall                       // a POST route that is not refused while the leader cannot commit, because it may be the repair
)

// Parameter describes a query parameter.
type Parameter struct {
	Name        string
	Value       any // any value of the parameter's type
	Description string
}

// Param returns the description of a query parameter that has the type of value.
func Param(name string, value any, description string) Parameter {
	return Parameter{name, value, description}
}

// Query parameters that many routes share.
//
//nolint:gochecknoglobals // never modified
var (
	Limit = Param("limit", 0, "Maximum number of entries in the response.")
	Model = Param("model", "", "Model name, or the header Cohort-Model. Omit it for the default model.")
	Ports = Param("ports", true, "If false, skip the connectivity check to the other coordinators.")
	Index = Param("index", 0, "Blocking query: wait until the state's index is higher than this value. Pass the Cohort-Index header of the previous response.")
	Wait  = Param("wait", "", "Maximum time that a blocking query waits, such as 20s. The server waits at most 25s.")
)

// MaxWait is the maximum time that the server holds a blocking query, whatever its parameter Wait says. Google Cloud's
// load balancer abandons a request after 30 s by default. The remaining time is for forwarding and for the response.
const MaxWait = 25 * time.Second
