// Package access implements authentication and authorization for API requests: identities, roles
// and tokens. It also lets a client verify the cluster to which it sends a token.
package access

import (
	"context"
	"strings"

	"cohort/coordinator/wire"
)

// Identity describes the sender of a request.
type Identity struct {
	Name   string        `json:"name"`           // a user or program, such as "ann", or a node, such as "worker w1"
	Role   wire.Access   `json:"role"`           // empty for an anonymous caller
	Also   wire.RoleList `json:"also,omitempty"` // additional roles
	From   string        `json:"from,omitempty"` // source address, without the port
	Proven bool          `json:"proven"`         // authenticated by a token or a certificate

	// Session is the ID of the caller's token, if a single sign-on login created that token.
	Session string `json:"session,omitempty"`

	// The following fields are set only if the caller is a node or holds a join token.
	Node    wire.Role `json:"node,omitempty"`
	NodeID  string    `json:"node_id,omitempty"`
	Joining bool      `json:"joining,omitempty"`
}

// IsNode reports whether a node sent the request. Without TLS, the name that the caller claims is trusted.
func (id Identity) IsNode() bool {
	return id.Role == wire.AccessNode ||
		(!id.Proven && (strings.HasPrefix(id.Name, string(wire.RoleWorker)+" ") || strings.HasPrefix(id.Name, string(wire.RoleCoordinator)+" ")))
}

type contextKey struct{}

// With returns a context that carries the caller's identity.
func With(ctx context.Context, id Identity) context.Context {
	return context.WithValue(ctx, contextKey{}, id)
}

// Of returns the caller's identity from a context, or the zero Identity if there is none.
func Of(ctx context.Context) Identity {
	id, _ := ctx.Value(contextKey{}).(Identity)
	return id
}
