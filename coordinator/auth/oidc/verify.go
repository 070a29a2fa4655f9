package oidc

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
)

// maxAgeWithoutNonce is the maximum age of a token without a nonce.
const maxAgeWithoutNonce = 5 * time.Minute

// Nonce derives the nonce of an authorization request from the login's secret.
func Nonce(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// Verify verifies an ID token and returns its user. secret is the value from which the nonce was derived, or empty for
// the device flow. If the error wraps ErrNoRole, Verify still returns the user, without a role.
func (v *Verifier) Verify(ctx context.Context, idToken, secret string) (User, error) {
	provider, err := v.discover(ctx)
	if err != nil {
		return User{}, err
	}
	token, err := provider.Verifier(&gooidc.Config{ClientID: v.config.ClientID}).Verify(ctx, idToken)
	if err != nil {
		return User{}, v.explain(provider, err)
	}
	if err := checkNonce(token, secret); err != nil {
		return User{}, err
	}
	return v.identify(token)
}

// explain converts the library's error into an error that says what to do.
func (v *Verifier) explain(d *discovery, err error) error {
	if old, ok := errors.AsType[*gooidc.TokenExpiredError](err); ok {
		return fmt.Errorf("the ID token expired at %s: check that the clocks are synchronized, and log in again", old.Expiry.UTC().Format(time.RFC3339))
	}
	text := Sanitize(strings.ReplaceAll(err.Error(), "oidc: ", ""))
	if strings.HasPrefix(text, "failed to verify signature: fetching keys") { // the library has no error type for this case
		v.current.CompareAndSwap(d, nil)
		return fmt.Errorf("%w: %s", ErrUnavailable, text)
	}
	return fmt.Errorf("the ID token was rejected: %s", text)
}

func checkNonce(token *gooidc.IDToken, secret string) error {
	switch {
	case secret == "" && token.Nonce == "":
		if age := time.Since(token.IssuedAt); age > maxAgeWithoutNonce || age < -maxAgeWithoutNonce {
			return fmt.Errorf("the ID token has no nonce and is too old (%s): check that the clocks are synchronized, and log in again", age.Round(time.Second))
		}
	case token.Nonce == "":
		return errors.New("the ID token has no nonce, so it does not belong to this login")
	case subtle.ConstantTimeCompare([]byte(Nonce(secret)), []byte(token.Nonce)) != 1:
		return errors.New("the ID token has a different nonce, so it does not belong to this login")
	}
	return nil
}
