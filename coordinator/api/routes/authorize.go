package routes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// headerCallerIdentity carries the original caller's identity, as JSON, on a forwarded request. The header is trusted only if the
// sender has a coordinator's certificate. On connections that need no token, only the identity's source address is
// used.
const headerCallerIdentity = "Cohort-For"

// admit authenticates a request and checks that the caller may use the route. It returns the request with the caller's
// identity in its context, also if access is denied.
func (a *api) admit(rt *route.Route, r *http.Request) (*http.Request, error) {
	id, err := a.identify(r)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNoLeader {
		return r, err // not the caller's fault, so it does not count as a refusal
	}
	if err == nil {
		err = checkAccess(rt, id, r.PathValue("node"))
	}
	if !a.isOpen(r) && !id.Proven {
		err = a.limitUnauthenticated(rt, r, id.From, err)
	}
	return r.WithContext(access.With(r.Context(), id)), err
}

// limitUnauthenticated counts an unauthenticated request from an address against its allowance. rejection is the reason
// why the request was rejected, or nil. The result is rejection, unless the allowance is used up.
func (a *api) limitUnauthenticated(rt *route.Route, r *http.Request, address string, rejection error) error {
	if rejection != nil {
		token, _ := access.BearerToken(r.Header)
		if !a.allowances.allowRejection(address, token) {
			return &wire.Error{Code: wire.CodeTooMany, Message: "too many requests from this address were rejected: " + rejection.Error()}
		}
		return rejection
	}
	if strings.HasPrefix(rt.Pattern, "POST /v1/login") && !a.allowances.allowLogin(address) {
		return &wire.Error{Code: wire.CodeTooMany, Message: "too many login requests came from this address: try again in a minute"}
	}
	return nil
}

// isOpen reports whether a request needs no token. That holds for connections without TLS, which are meant for
// loopback addresses and trusted networks, unless they come from a proxy that terminates TLS (tls.plain_api).
func (a *api) isOpen(r *http.Request) bool { return r.TLS == nil && !a.PlainAPI }

// identify authenticates a request and returns the caller's identity. After an error, the identity still has the
// caller's address.
func (a *api) identify(r *http.Request) (access.Identity, error) {
	id := access.Identity{Name: r.Header.Get(wire.HeaderActor), From: a.TrustedProxies.CallerAddress(r)}
	var forwarded access.Identity
	if text := r.Header.Get(headerCallerIdentity); text != "" && json.Unmarshal([]byte(text), &forwarded) != nil {
		return id, service.Invalid("the header %s is invalid", headerCallerIdentity)
	}
	switch role, node := peerOf(r); {
	case a.isOpen(r):
		id.Role = wire.AccessAdmin
		id.From = cmp.Or(forwarded.From, id.From)
	case role == wire.RoleCoordinator && r.Header.Get(headerCallerIdentity) != "":
		return forwarded, nil
	case role != "":
		return access.Identity{
			Name: string(role) + " " + node, Role: wire.AccessNode, From: id.From, Proven: true, Node: role, NodeID: node,
		}, nil
	}
	text, ok := access.BearerToken(r.Header)
	if !ok {
		return id, nil
	}
	proven, err := a.holderOf(r.Context(), text, id)
	if err != nil && a.isOpen(r) {
		return id, nil // ignore a bad token if none is required; isAdmin still rejects it for admin-only actions
	}
	if err != nil {
		return id, err
	}
	if proven.Joining && r.TLS == nil && a.PlainAPI {
		return id, &wire.Error{Code: wire.CodeDenied, Message: "a join token requires a direct TLS connection to a coordinator"}
	}
	return proven, nil
}

// peerOf returns the node that a request's client certificate identifies. The role is empty without a certificate.
func peerOf(r *http.Request) (role wire.Role, id string) {
	if r.TLS == nil {
		return "", ""
	}
	return pki.Peer(*r.TLS)
}

// holderOf verifies a token. It returns id with the token holder's name and roles filled in.
func (a *api) holderOf(ctx context.Context, text string, id access.Identity) (access.Identity, error) {
	secret, _ := access.ParseToken(text)
	id.Proven = true
	t, ok := a.StaticTokens.Find(secret)
	if !ok && access.Matches(a.AdminToken, secret) {
		id.Role = wire.AccessAdmin
		return id, nil
	}
	if !ok {
		t, ok = a.findToken(ctx, access.HashSecret(secret))
	}
	if !ok && !a.Consensus.CaughtUp() {
		return access.Identity{}, a.noLeader()
	}
	if !ok {
		return access.Identity{}, &wire.Error{Code: wire.CodeUnauthenticated, Message: "the token does not belong to this cluster, or it was revoked"}
	}
	if t.Expires != 0 && time.Now().UnixMilli() >= t.Expires {
		return access.Identity{}, &wire.Error{
			Code: wire.CodeUnauthenticated, Message: "the token " + t.Name + " expired on " + time.UnixMilli(t.Expires).UTC().Format(time.DateTime),
		}
	}
	id.Name = t.Name
	id.Role = t.Role
	id.Node = t.Node
	id.NodeID = t.NodeID
	id.Also = t.Also
	if t.By == wire.ByLogin {
		id.Session = t.ID
	}
	id.Joining = t.Role == wire.AccessNode
	return id, nil
}

// replicationWait is how long a follower waits for an unknown token, which the leader may have just created.
const replicationWait = 500 * time.Millisecond

// findToken returns the token whose secret has the given hash.
func (a *api) findToken(ctx context.Context, hash string) (*wire.Token, bool) {
	if t, ok := a.State.Read().TokenOf(hash); ok { // fast path without a timer: every request with a token runs this lookup, even under overload
		return t, true
	}
	ctx, cancel := context.WithTimeout(ctx, replicationWait)
	defer cancel()
	for {
		v := a.State.Read()
		on := &state.Watch{}
		if t, ok := v.TokenOf(hash); ok {
			return t, true
		}
		_, leads := a.Consensus.Serving() //nolint:contextcheck // only the boolean result is used
		v.Tokens(on)
		if leads || on.Wait(ctx) != nil {
			return nil, false
		}
	}
}

// kindOf converts an identity's roles to a route.Callers bit mask.
func kindOf(id access.Identity) route.Callers {
	switch {
	case id.Role != wire.AccessNode:
		kind := callersOf[id.Role]
		for _, role := range id.Also.Roles() {
			kind |= callersOf[role]
		}
		return kind
	case id.Joining:
		return route.Joining
	case id.Node == wire.RoleCoordinator:
		return route.Coordinator
	case id.Node == wire.RoleWorker:
		return route.Worker
	}
	return 0
}

// checkAccess returns an error unless the caller may use the route. node is the {node} parameter of the path.
func checkAccess(rt *route.Route, id access.Identity, node string) error {
	may := rt.Callers
	kind := kindOf(id)
	open := !id.Proven && id.Role == wire.AccessAdmin // a connection without TLS
	switch {
	case open && may != 0:
		return nil
	case may&kind == 0 && kind == route.Anonymous:
		return &wire.Error{
			Code:    wire.CodeUnauthenticated,
			Message: "this cluster requires authentication: run \"cohort login\", or send a token (COHORT_TOKEN, or the header Authorization: Bearer)",
		}
	case id.Role == wire.AccessResearcher && rt.Pattern == putSchedulePattern:
		return expand.RefuseResearchersSchedule()
	case may&kind == 0:
		return &wire.Error{Code: wire.CodeDenied, Message: id.Name + " is not allowed to do this: it requires the role " + rolesOf(may)}
	case kind == route.Worker && rt.Has(route.Own) && node != id.NodeID:
		return &wire.Error{Code: wire.CodeDenied, Message: id.Name + " is not allowed to act for worker " + node}
	}
	return nil
}

// rolesOf lists the roles that may use a route.
func rolesOf(may route.Callers) string {
	var names []string
	for _, role := range wire.Roles() {
		if may&callersOf[role] != 0 {
			names = append(names, string(role))
		}
	}
	if len(names) == 0 { // only nodes may use the route
		names = append(names, string(wire.AccessNode))
	}
	return strings.Join(names, " or ")
}

// isAdmin reports whether a request was authenticated with an admin token. An invalid token is an error even on an open
// connection, because the sender expects the token to take effect.
func (a *api) isAdmin(r *http.Request) (bool, error) {
	id := access.Of(r.Context())
	if !id.Proven && r.Header.Get("Authorization") != "" {
		return false, &wire.Error{Code: wire.CodeDenied, Message: "the token is not the cluster's admin token"}
	}
	return id.Proven && id.Role == wire.AccessAdmin, nil
}

// forwardIdentity adds the caller's identity to the header of a forwarded request.
func forwardIdentity(r *http.Request, header http.Header) error {
	text, err := json.Marshal(access.Of(r.Context()))
	header.Set(headerCallerIdentity, string(text))
	return err
}

// callersOf maps each role to its kind of caller.
var callersOf = map[wire.Access]route.Callers{ //nolint:gochecknoglobals // never modified
	wire.AccessAdmin: route.Admin, wire.AccessOperator: route.Operator, wire.AccessViewer: route.Viewer, wire.AccessApp: route.App,
	wire.AccessResearcher: route.Researcher, wire.AccessTeacher: route.Teacher, "": route.Anonymous,
}
