package wire

import "strings"

// Access is a role, which determines what the holder of a token may do.
type Access string

// The roles. An admin has all permissions of an operator, who has all permissions of a researcher, a teacher and an app. A researcher
// has all permissions of a viewer.
const (
	AccessAdmin      Access = "admin"      // everything
	AccessOperator   Access = "operator"   // run jobs, promote models, shift traffic, read students' data
	AccessResearcher Access = "researcher" // run register-only jobs, read their data and results; requires feature level 32
	AccessViewer     Access = "viewer"     // read everything except students' data
	AccessTeacher    Access = "teacher"    // read only students, classes and item reports
	AccessApp        Access = "app"        // query deployed models and record students' answers
	AccessNode       Access = "node"       // act as a worker or a coordinator
)

// Roles lists the roles, in descending order of precedence.
func Roles() []Access {
	return []Access{AccessAdmin, AccessOperator, AccessResearcher, AccessViewer, AccessTeacher, AccessApp, AccessNode}
}

// RoleList is a list of roles, separated by spaces. It is a string so that the types that contain it can be compared with ==.
type RoleList string

// Roles returns the roles in the list.
func (l RoleList) Roles() (roles []Access) {
	for role := range strings.FieldsSeq(string(l)) {
		roles = append(roles, Access(role))
	}
	return roles
}

// ListRoles returns the list of the given roles.
func ListRoles(roles ...Access) RoleList {
	names := make([]string, len(roles))
	for k, role := range roles {
		names[k] = string(role)
	}
	return RoleList(strings.Join(names, " "))
}

// Token is the record of an access token. Only the token's holder knows its secret.
type Token struct {
	ID      string   `json:"id"`   // the first characters of Hash
	Name    string   `json:"name"` // human-readable name of the holder
	Role    Access   `json:"role"`
	Also    RoleList `json:"also,omitempty"` // additional roles, for a user who is in several groups
	Hash    string   `json:"hash,omitempty"` // SHA-256 of its secret, in hex; never included in responses
	By      string   `json:"by"`
	Created int64    `json:"created_ms"`
	Expires int64    `json:"expires_ms,omitempty"` // expiry time; 0 means never

	// Node and NodeID are set only for a join token, with which a node joins the cluster.
	Node   Role   `json:"node,omitempty"`    // coordinator or worker
	NodeID string `json:"node_id,omitempty"` // id of the only node that may use it; empty allows any node
}

// FirstAdmin is the name of the initial admin token, which a coordinator creates in a new cluster that uses TLS.
const FirstAdmin = "first admin"

// ByLogin is Token.By for a token that a single sign-on login created.
const ByLogin = "login"

// PutToken adds a token.
type PutToken struct {
	Token Token `json:"token"`
}

// DeleteToken revokes a token.
type DeleteToken struct {
	ID string `json:"id"`
}

// Authority is one of the cluster's certificate authorities (CAs). The newest CA signs certificates; earlier CAs
// remain trusted for a grace period.
type Authority struct {
	ID    string `json:"id"`              // SHA-256 of cert in base64url; access tokens include it, so that clients know which CA to trust
	Cert  []byte `json:"cert"`            // DER
	Key   []byte `json:"key,omitempty"`   // PKCS 8; only coordinators have it
	Cross []byte `json:"cross,omitempty"` // cross-certificate: the same name and key, signed by the previous CA
	// Gossip is the gossip encryption key that was created with this CA.
	Gossip []byte `json:"gossip,omitempty"`
	Since  int64  `json:"since_ms"`
	Until  int64  `json:"until_ms,omitempty"` // end of the grace period; 0 for the newest CA
}

// PutAuthority adds a certificate authority (CA), which signs all certificates from then on.
type PutAuthority struct {
	Authority Authority `json:"authority"`
	// After is the ID of the newest existing CA, or empty if there is none. The command is rejected if the newest CA
	// has another ID.
	After string `json:"after,omitempty"`
	// Until is the time at which the earlier CAs stop being trusted.
	Until int64 `json:"until_ms,omitempty"`
}

// HTTP routes for authentication and authorization:
//
//	GET  /v1/whoami                          WhoAmI
//	GET  /v1/tokens                          []Token (without hashes)
//	POST /v1/tokens             Token        SubmitReply (the caller generates the secret and sends its hash)
//	POST /v1/tokens/{id}/revoke              SubmitReply
//	GET  /v1/ca                              CAReply
//	GET  /v1/ca/proof                        CAProof
//	POST /v1/ca/rotate          RotateCARequest SubmitReply
//	POST /v1/certificates       CertificateRequest CertificateReply (for a node)

// WhoAmI is the caller's identity and role.
type WhoAmI struct {
	Name string   `json:"name"`
	Role Access   `json:"role"`
	Also RoleList `json:"also,omitempty"` // additional roles
}

// CAReply lists the trusted certificate authorities, newest first.
type CAReply struct {
	Authorities []Authority `json:"authorities"` // the CAs, without their keys
}

// CAProof tells the holder of a static token which certificate authority (CA) to trust.
type CAProof struct {
	Authority string `json:"authority"` // ID of the coordinator's CA; empty if the coordinator runs without TLS
	Proof     string `json:"proof"`     // HMAC-SHA256, in hex, of the CA's ID and the request's nonce; the HMAC key is derived from the static token
}

// RotateCARequest asks for a new certificate authority (CA).
type RotateCARequest struct {
	GraceMS int64 `json:"grace_ms"` // how long the previous CA remains trusted
}

// CertificateRequest is a node's request for a certificate. A join token or the node's current certificate authorizes
// it.
type CertificateRequest struct {
	Role  Role     `json:"role"`
	ID    string   `json:"id"`
	Key   []byte   `json:"key"`   // the public key, PKIX
	Hosts []string `json:"hosts"` // host names and addresses at which clients reach the node
}

// CertificateReply has a node's certificate and the CAs that the node should trust.
type CertificateReply struct {
	Cert        []byte      `json:"cert"`        // DER
	Authorities []Authority `json:"authorities"` // newest first, with gossip keys but without private keys
}

// HTTP routes for logging in through an OpenID Connect provider:
//
//	GET  /v1/login                LoginInfo
//	POST /v1/login/code LoginCode LoginCodeReply (if the OIDC client has a secret)
//	POST /v1/login/device         LoginDevice      (as above, for a login on another device)
//	POST /v1/login/device/token LoginDeviceCode LoginDeviceReply
//	POST /v1/login      LoginRequest LoginReply
//	POST /v1/logout               SubmitReply

// LoginInfo has the cluster's single sign-on settings.
type LoginInfo struct {
	Issuer   string   `json:"issuer"`
	ClientID string   `json:"client_id"`
	Scopes   []string `json:"scopes,omitempty"`
	CA       []byte   `json:"ca,omitempty"` // CA certificates in PEM; empty means the system's CAs
	Exchange bool     `json:"exchange"`     // the coordinator exchanges authorization codes for ID tokens
	// Page is the URL to which the web UI redirects users, after adding state, nonce and code_challenge. If it is empty,
	// the web UI accepts only tokens.
	Page string `json:"page,omitempty"`
}

// LoginCode is the authorization code that the provider gave the browser, with the values needed to redeem it.
type LoginCode struct {
	Code        string `json:"code"`
	Verifier    string `json:"verifier"`
	RedirectURI string `json:"redirect_uri"`
}

// LoginCodeReply has the ID token for an authorization code.
type LoginCodeReply struct {
	IDToken string `json:"id_token"`
}

// LoginDevice is the provider's response to the start of a device login (RFC 8628, section 3.2).
type LoginDevice struct {
	DeviceCode      string `json:"device_code"` // secret code with which the client polls for the token
	UserCode        string `json:"user_code"`   // the code that the user enters
	VerificationURI string `json:"verification_uri"`
	ExpiresIn       int64  `json:"expires_in,omitempty"` // in seconds; 0 if the provider does not specify it
	Interval        int64  `json:"interval,omitempty"`   // seconds between polls for the token; 0 means 5
}

// LoginDeviceCode polls for the ID token of a device login.
type LoginDeviceCode struct {
	DeviceCode string `json:"device_code"`
}

// LoginDeviceReply has the ID token of a device login, or the reason why it is not available yet.
type LoginDeviceReply struct {
	IDToken string `json:"id_token,omitempty"`
	Wait    string `json:"wait,omitempty"` // why the token is not ready: authorization_pending, or slow_down (add 5 seconds to the polling interval)
}

// LoginRequest requests a cohort token for the subject of an ID token.
type LoginRequest struct {
	IDToken string `json:"id_token"`
	Nonce   string `json:"nonce"` // a random secret of the caller; the ID token's nonce claim must be its hash
	Hash    string `json:"hash"`  // SHA-256 of the token secret that the caller generated, in hex
}

// LoginReply identifies the user who has logged in, and gives the expiry time of the new token.
type LoginReply struct {
	WhoAmI
	Expires int64 `json:"expires_ms"`
}
