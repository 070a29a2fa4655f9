package routes

import (
	"net/http"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/pki"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// serveAccess serves tokens, authorities and certificates.
func (a *api) serveAccess() {
	a.handle("GET /v1/whoami", func(w http.ResponseWriter, r *http.Request) error {
		id := access.Of(r.Context())
		return writeAnswer(w, 0, wire.WhoAmI{Name: id.Name, Role: id.Role})
	})
	a.handleOnLeader("GET /v1/tokens", a.listTokens)
	a.handleOnLeader("POST /v1/tokens", a.createToken)
	a.handleOnLeader("POST /v1/tokens/{id}/revoke", func(w http.ResponseWriter, r *http.Request) error {
		return a.proposeForID(w, r, wire.CmdDeleteToken, wire.DeleteToken{ID: r.PathValue("id")})
	})
	a.handle("GET /v1/ca", a.listAuthorities)
	a.handle("GET /v1/ca/proof", a.proveAuthority)
	a.handleOnLeader("POST /v1/ca/rotate", a.rotateAuthority)
	a.handleOnLeader("POST /v1/certificates", a.issueCertificate)
	a.serveLogin()
}

func (a *api) listTokens(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		all := []wire.Token{}
		for _, t := range v.Tokens(on) {
			shown := *t
			shown.Hash = ""
			all = append(all, shown)
		}
		return all, nil
	})
}

// createToken adds a token whose secret the caller has drawn. So a request that is sent again, as its
// answer was lost, makes no second token.
func (a *api) createToken(w http.ResponseWriter, r *http.Request) error {
	t, err := service.ReadJSON[wire.Token](r)
	if err != nil {
		return err
	}
	if t.Name == "" {
		return invalidRequest("a token needs a name that identifies the person or program that will use it")
	}
	if t.Name == wire.FirstAdmin {
		return invalidRequest("the name %q is reserved for the cluster's first token: choose another name", t.Name)
	}
	if t.Name == access.StaticAdmin {
		return invalidRequest("the name %q is reserved for the token static_tokens.admin: choose another name", t.Name)
	}
	if (t.Role == wire.AccessNode) != (t.Node != "") {
		return invalidRequest("field \"node\" (coordinator or worker) is required for a node token and is not allowed for other tokens")
	}
	t.ID, t.By, t.Created = access.TokenID(t.Hash), access.Of(r.Context()).Name, time.Now().UnixMilli()
	return a.proposeForID(w, r, wire.CmdPutToken, wire.PutToken{Token: t})
}

func (a *api) listAuthorities(w http.ResponseWriter, _ *http.Request) error {
	reply := wire.CAReply{Authorities: pki.Public(a.State.Read().Authorities(nil), time.Now())}
	if len(reply.Authorities) == 0 && !a.Consensus.CaughtUp() {
		return a.noLeader()
	}
	for k := range reply.Authorities {
		reply.Authorities[k].Gossip = nil
	}
	return writeAnswer(w, 0, reply)
}

// proveAuthority responds to access.Discover. The empty authority means "this coordinator has no TLS", and lets a
// client send its token unencrypted. It is therefore never proved with TLS, and never for a join token.
func (a *api) proveAuthority(w http.ResponseWriter, r *http.Request) error {
	authority, tokens := "", []string{a.StaticTokens.Admin, a.AdminToken}
	if a.Credentials != nil {
		if authority = a.Credentials.AuthorityID(); authority == "" {
			return &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator " + a.ID + " has no certificate yet"}
		}
		tokens = append(tokens, a.StaticTokens.Coordinator, a.StaticTokens.Worker)
	}
	proof, ok := access.Prove(r.URL.Query().Get("nonce"), r.URL.Query().Get("challenge"), authority, tokens...)
	if !ok {
		return &wire.Error{Code: wire.CodeUnauthenticated, Message: "the challenge was not made with a static token of this coordinator"}
	}
	return writeAnswer(w, 0, wire.CAProof{Authority: authority, Proof: proof})
}

// leastGrace is how long an authority stays trusted at least after another one took its place: all
// nodes know of the new one by then.
const leastGrace = 10 * time.Minute

func (a *api) rotateAuthority(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.RotateCARequest](r)
	if err != nil {
		return err
	}
	grace := time.Duration(q.GraceMS) * time.Millisecond
	if grace < leastGrace {
		return invalidRequest("a grace period of %v is too short: nodes need %v to receive the new certificate authority (CA)", grace, leastGrace)
	}
	all, now := a.State.Read().Authorities(nil), time.Now()
	if len(all) == 0 {
		return noAuthority()
	}
	next, err := pki.NewAuthority(now, &all[0])
	if err != nil {
		return err
	}
	return a.proposeForID(w, r, wire.CmdPutAuthority, wire.PutAuthority{
		Authority: next, After: all[0].ID, Until: now.Add(grace).UnixMilli(),
	})
}

func noAuthority() error {
	return &wire.Error{
		Code: wire.CodeConflict, Message: "this cluster has no certificate authority (CA) because its coordinators run without TLS",
	}
}

// issueCertificate signs the certificate of a node, which has a token for that or a certificate
// already.
func (a *api) issueCertificate(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.CertificateRequest](r)
	if err != nil {
		return err
	}
	id := access.Of(r.Context())
	if id.Node != q.Role || id.NodeID != q.ID && (id.NodeID != "" || !id.Joining) {
		return &wire.Error{
			Code:    wire.CodeDenied,
			Message: "this token or certificate is not valid for " + string(q.Role) + " " + q.ID + ": create a join token with \"cohort operator join-token\"",
		}
	}
	all, now := a.State.Read().Authorities(nil), time.Now()
	if len(all) == 0 {
		return noAuthority()
	}
	cert, err := pki.Issue(all[0], q, now)
	if err != nil {
		return invalidRequest("%v", err)
	}
	a.Logger.Info("certificate issued", "node", q.ID, "role", q.Role, "by", id.Name)
	return writeAnswer(w, 0, wire.CertificateReply{Cert: cert, Authorities: pki.Public(all, now)})
}
