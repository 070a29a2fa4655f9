package access

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"strings"
)

// prefix begins the text of a token, so that one is recognised in a file or a log.
const prefix = "cohort"

// NewSecret draws the secret of a token: 130 random bits.
func NewSecret() string { return rand.Text() }

// HashSecret returns the hash by which the cluster knows a secret. A random secret needs no slow hash.
func HashSecret(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// TokenID returns the id of the token whose secret has a hash.
func TokenID(hash string) string { return hash[:min(len(hash), 10)] }

// FormatToken returns the text of a token. It has the id of the cluster's certificate authority, so
// that its holder trusts this cluster and no other; authority is empty where connections are plain.
func FormatToken(secret, authority string) string {
	return strings.TrimSuffix(prefix+"."+secret+"."+authority, ".")
}

// ParseToken returns the secret of a token and the id of the authority that it names. A text of
// another form, such as an admin token of a coordinator's file, is a secret as it stands.
func ParseToken(text string) (secret, authority string) {
	if rest, ok := strings.CutPrefix(text, prefix+"."); ok {
		secret, authority, _ = strings.Cut(rest, ".")
		return secret, authority
	}
	return text, ""
}

// BearerToken returns the token of a request's header Authorization; ok is false if there is none. The scheme may be
// written in any case, and be followed by several spaces (RFC 9110, sections 11.1 and 11.4).
func BearerToken(header http.Header) (token string, ok bool) {
	scheme, rest, found := strings.Cut(header.Get("Authorization"), " ")
	if !found || !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	return strings.TrimLeft(rest, " "), true
}

// AuthorityID returns the id of the authority with a certificate, which is DER.
func AuthorityID(cert []byte) string {
	sum := sha256.Sum256(cert)
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
