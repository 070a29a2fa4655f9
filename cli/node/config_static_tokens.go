package node

import (
	"errors"
	"fmt"

	"cohort/coordinator/auth/access"
)

// StaticTokensSection defines tokens that exist before the cluster does, so that all nodes can start at once. Each
// value is a secret reference to a different random string of at least 32 characters, and must be the same on every
// coordinator. The tokens do not expire. See `cohort docs tls`.
type StaticTokensSection struct {
	// Admin is a token with the role `admin`. If it is set, the first coordinator writes no `admin.token` file.
	Admin string `yaml:"admin"`
	// Coordinator is the token that coordinators use as their `join_token`.
	Coordinator string `yaml:"coordinator"`
	// Worker is the token that workers use as their `join_token`.
	Worker string `yaml:"worker"`
}

// Resolve reads the tokens. It calls resolve with each configuration key and its reference to get the secret.
func (s StaticTokensSection) Resolve(resolve func(key, reference string) (string, error)) (access.StaticTokens, error) {
	var errs []error
	read := func(key, reference string) string {
		if reference == "" {
			return ""
		}
		token, err := resolve("static_tokens."+key, reference)
		if err == nil && token == "" {
			err = fmt.Errorf("static_tokens.%s is empty: generate a token with \"openssl rand -hex 24\"", key)
		}
		errs = append(errs, err)
		return token
	}
	tokens := access.StaticTokens{Admin: read("admin", s.Admin), Coordinator: read("coordinator", s.Coordinator), Worker: read("worker", s.Worker)}
	return tokens, errors.Join(errs...)
}

// checkAuthentication returns an error for each authentication setting that is unsafe or has no effect.
func (c Coordinator) checkAuthentication() error {
	err := c.StaticTokens.Validate(c.AdminToken)
	if c.TLS.PlainAPI && !c.usesTLS() {
		err = errors.Join(err, errors.New("tls.plain_api requires TLS, because a coordinator without TLS asks for no token: set tls.mode to on"))
	}
	return err
}
