// Package oidctest provides a fake OpenID Connect provider for tests. It accepts every login.
package oidctest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"
)

// ClientID is the ID of the only client that the provider accepts.
const ClientID = "cohort"

// Provider is an OpenID Connect provider on 127.0.0.1.
type Provider struct {
	URL string
	CA  []byte // the server's certificate in PEM; empty without TLS

	mu        sync.Mutex
	key       *ecdsa.PrivateKey
	keyID     string
	claims    map[string]any
	discovery map[string]any
	refusals  map[string]string     // path → RFC 6749 error code that the path returns
	secret    string                // the client secret; empty for a public client
	inForm    bool                  // the client must send its secret in the form body
	logins    map[string]url.Values // authorization code → query of the request for which it was issued
	confirmed bool
	requests  map[string]int
}

// Start runs a provider until the test ends. Its ID tokens identify ann@example.org, a member of the group "research".
func Start(t testing.TB) *Provider {
	t.Helper()
	return startProvider(t, (*httptest.Server).Start)
}

// StartTLS is like Start, but the provider uses TLS. Clients must trust Provider.CA.
func StartTLS(t testing.TB) *Provider {
	t.Helper()
	return startProvider(t, (*httptest.Server).StartTLS)
}

func startProvider(t testing.TB, serve func(*httptest.Server)) *Provider {
	t.Helper()
	p := &Provider{logins: map[string]url.Values{}, refusals: map[string]string{}, requests: map[string]int{}}
	server := httptest.NewUnstartedServer(p)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // some tests fail the TLS handshake on purpose
	serve(server)
	t.Cleanup(server.Close)
	p.URL = server.URL
	if c := server.Certificate(); c != nil {
		p.CA = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	p.claims = map[string]any{"iss": p.URL, "aud": ClientID, "sub": "7", "email": "ann@example.org", "groups": []string{"research"}}
	p.discovery = map[string]any{
		"issuer": p.URL, "authorization_endpoint": p.URL + "/auth", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
		"id_token_signing_alg_values_supported": []string{oidc.ES256}, "scopes_supported": []string{"openid", "email", "groups"},
	}
	p.RotateKey()
	return p
}

// RotateKey replaces the key that signs ID tokens.
func (p *Provider) RotateKey() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		panic(err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.key = key
	p.keyID = rand.Text()
}

// Announce sets a key in the discovery document. A nil value removes the key.
func (p *Provider) Announce(key string, value any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	setOrDelete(p.discovery, key, value)
}

// OfferDevice enables device logins. A device login stays pending until the test calls Confirm.
func (p *Provider) OfferDevice() { p.Announce("device_authorization_endpoint", p.URL+"/device") }

// Confirm approves device logins, as the user would.
func (p *Provider) Confirm() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.confirmed = true
}

// Refuse makes a path such as "/token" respond with an RFC 6749 error code. An empty code restores normal responses.
func (p *Provider) Refuse(path, code string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusals[path] = code
}

// SetSecret makes the client confidential: it must send this secret in the Authorization header.
func (p *Provider) SetSecret(secret string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.secret = secret
}

// SetSecretInForm is like SetSecret, but the client must send the secret in the form body instead of the header.
func (p *Provider) SetSecretInForm(secret string) {
	p.SetSecret(secret)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inForm = true
}

// Requests returns the number of requests that a path has received.
func (p *Provider) Requests(path string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests[path]
}

// Token returns a signed ID token that is valid for an hour. changes overrides claims, and a nil value removes a claim.
func (p *Provider) Token(changes map[string]any) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sign(changes)
}

func (p *Provider) sign(changes map[string]any) string {
	claims := maps.Clone(p.claims)
	claims["iat"] = time.Now().Unix()
	claims["exp"] = time.Now().Add(time.Hour).Unix()
	for key, value := range changes {
		setOrDelete(claims, key, value)
	}
	text, err := json.Marshal(claims)
	if err != nil {
		panic(err)
	}
	return oidctest.SignIDToken(p.key, p.keyID, oidc.ES256, string(text))
}

func setOrDelete(m map[string]any, key string, value any) {
	if value == nil {
		delete(m, key)
		return
	}
	m[key] = value
}

// ServeHTTP serves the discovery document, the signing keys, and the authorization, device and token endpoints.
func (p *Provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests[r.URL.Path]++
	if code := p.refusals[r.URL.Path]; code != "" && r.URL.Path != "/auth" {
		writeJSON(w, http.StatusBadRequest, map[string]any{"error": code, "error_description": "as the test wants"})
		return
	}
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		writeJSON(w, http.StatusOK, p.discovery)
	case "/keys":
		(&oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: p.key.Public(), KeyID: p.keyID, Algorithm: oidc.ES256}}}).ServeHTTP(w, r)
	case "/auth":
		p.authorize(w, r)
	case "/device":
		if !p.isClient(r) {
			writeJSON(w, http.StatusUnauthorized, map[string]any{"error": "invalid_client"})
			return
		}
		writeJSON(w, http.StatusOK, map[string]any{"device_code": "device", "user_code": "WDJB-MJHT", "verification_uri": p.URL + "/confirm", "expires_in": 60, "interval": 1})
	case "/token":
		p.issue(w, r)
	default:
		http.NotFound(w, r)
	}
}

// authorize redirects the browser back with an authorization code, as if the user had logged in.
func (p *Provider) authorize(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	back, err := url.Parse(q.Get("redirect_uri"))
	if err != nil || back.Hostname() != "127.0.0.1" || q.Get("client_id") != ClientID || q.Get("code_challenge_method") != "S256" {
		http.Error(w, "this request cannot be answered", http.StatusBadRequest)
		return
	}
	answer := url.Values{"state": q["state"], "iss": {p.URL}}
	if code := p.refusals["/auth"]; code != "" {
		answer.Set("error", code)
	} else {
		answer.Set("code", rand.Text())
		p.logins[answer.Get("code")] = q
	}
	back.RawQuery = answer.Encode()
	http.Redirect(w, r, back.String(), http.StatusFound)
}

// isClient reports whether the client has authenticated with exactly one method (RFC 6749, section 2.3).
func (p *Provider) isClient(r *http.Request) bool {
	id, secret, basic := r.BasicAuth()
	if !basic {
		return r.FormValue("client_id") == ClientID && r.FormValue("client_secret") == p.secret && (p.inForm || p.secret == "")
	}
	secret, err := url.QueryUnescape(secret)
	return err == nil && id == ClientID && secret == p.secret && !p.inForm && r.FormValue("client_secret") == ""
}

// issue serves the token endpoint. It returns an ID token for a valid authorization code, which can be used only once,
// or for a confirmed device login.
func (p *Provider) issue(w http.ResponseWriter, r *http.Request) {
	if !p.isClient(r) {
		writeJSON(w, http.StatusUnauthorized, map[string]any{"error": "invalid_client"})
		return
	}
	changes := map[string]any{}
	if r.FormValue("grant_type") == "authorization_code" {
		q, known := p.logins[r.FormValue("code")]
		delete(p.logins, r.FormValue("code"))
		if !known || q.Get("redirect_uri") != r.FormValue("redirect_uri") || q.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
			writeJSON(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
			return
		}
		changes["nonce"] = q.Get("nonce")
	} else if !p.confirmed {
		writeJSON(w, http.StatusBadRequest, map[string]any{"error": "authorization_pending"})
		return
	}
	writeJSON(w, http.StatusOK, map[string]any{"access_token": "access", "token_type": "Bearer", "expires_in": 60, "id_token": p.sign(changes)})
}

func writeJSON(w http.ResponseWriter, status int, body map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has disconnected
}
