package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
)

// MinStaticTokenLength is the minimum length of a static token, in characters.
const MinStaticTokenLength = 32

// StaticAdmin is the name under which the holder of the static admin token appears in the audit log.
const StaticAdmin = "static admin"

// StaticTokens are the tokens that a coordinator's configuration file defines. They are not part of the replicated
// state, and they do not expire. An empty field means that the token is not defined.
type StaticTokens struct {
	Admin       string
	Coordinator string // join token for coordinators
	Worker      string // join token for workers
}

// IsStatic reports whether a token has the form of a static token: it is long enough, and the cluster did not issue it.
func IsStatic(token string) bool {
	return len(token) >= MinStaticTokenLength && !IsIssued(token)
}

// IsIssued reports whether a token has the form of the tokens that a cluster issues.
func IsIssued(token string) bool { return strings.HasPrefix(token, prefix+".") }

// Validate returns an error for each token that is unsafe or unusable. The errors name configuration keys and never
// contain a token. adminToken is the value of the key admin_token, which a join token must not equal.
func (s StaticTokens) Validate(adminToken string) error {
	var errs []error
	owners := map[string]string{}
	if adminToken != s.Admin {
		owners[adminToken] = "admin_token"
	}
	for _, t := range [][2]string{{"admin", s.Admin}, {"coordinator", s.Coordinator}, {"worker", s.Worker}} {
		key := "static_tokens." + t[0]
		token := t[1]
		switch {
		case token == "":
			continue
		case len(token) < MinStaticTokenLength:
			errs = append(errs, fmt.Errorf("%s is shorter than %d characters: generate a token with \"openssl rand -hex 24\"", key, MinStaticTokenLength))
		case IsIssued(token):
			errs = append(errs, fmt.Errorf("%s begins with %q, which is reserved for tokens that the cluster issues: use a random string", key, prefix+"."))
		case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
			errs = append(errs, fmt.Errorf("%s contains whitespace or a character that is not printable ASCII: use a random string on one line", key))
		case owners[token] != "":
			errs = append(errs, fmt.Errorf("%s equals %s: each role needs its own token", key, owners[token]))
		}
		owners[token] = key
	}
	return errors.Join(errs...)
}

// Find returns the record of the static token with the given secret.
func (s StaticTokens) Find(secret string) (*wire.Token, bool) {
	isAdmin := Matches(s.Admin, secret)
	isCoordinator := Matches(s.Coordinator, secret)
	isWorker := Matches(s.Worker, secret)
	switch {
	case isWorker:
		return &wire.Token{Name: "static worker token", Role: wire.AccessNode, Node: wire.RoleWorker}, true
	case isCoordinator:
		return &wire.Token{Name: "static coordinator token", Role: wire.AccessNode, Node: wire.RoleCoordinator}, true
	case isAdmin:
		return &wire.Token{Name: StaticAdmin, Role: wire.AccessAdmin}, true
	}
	return nil, false
}

// Matches reports whether secret equals a configured token. An empty token matches nothing. Hashes are compared in
// constant time, so the duration reveals neither the token's content nor its length.
func Matches(token, secret string) bool {
	want := sha256.Sum256([]byte(token))
	got := sha256.Sum256([]byte(secret))
	return subtle.ConstantTimeCompare(want[:], got[:]) == 1 && token != ""
}

// Prove responds to a client's challenge (see Discover). authority is the ID of the server's certificate authority, or
// empty if the server does not use TLS. Prove returns false unless the challenge was made with one of the tokens, so a
// caller without a token gets nothing that would allow offline guessing.
func Prove(nonce, challenge, authority string, tokens ...string) (proof string, ok bool) {
	for _, token := range tokens {
		if IsStatic(token) && hmac.Equal([]byte(challenge), []byte(challengeOf(token, nonce))) {
			proof = proofOf(token, nonce, authority)
			ok = true
		}
	}
	return proof, ok
}

func challengeOf(token, nonce string) string {
	return computeHMAC(token, "cohort discovery challenge", nonce)
}

// proofOf binds the authority to the nonce. An authority's ID contains no line break, so the message is unambiguous.
func proofOf(token, nonce, authority string) string {
	return computeHMAC(token, "cohort discovery proof", authority+"\n"+nonce)
}

// computeHMAC returns the HMAC-SHA256 of a message, in hex. The key is derived from the token and the purpose.
func computeHMAC(token, purpose, message string) string {
	derive := hmac.New(sha256.New, []byte(token))
	derive.Write([]byte(purpose))
	mac := hmac.New(sha256.New, derive.Sum(nil))
	mac.Write([]byte(message))
	return hex.EncodeToString(mac.Sum(nil))
}
