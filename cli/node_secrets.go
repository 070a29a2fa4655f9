package cli

import (
	"fmt"
	"strings"

	"cohort/coordinator/auth/pki"
	"cohort/dataplane/storage/secret"
)

// initialJoinToken resolves the join token only if the node has no certificate yet, because the secret may be removed
// after the node has joined.
func (p *program) initialJoinToken(path, reference, dir string) (string, error) {
	if pki.Exists(dir) {
		return "", nil
	}
	return p.nodeSecret(path, "join_token", reference)
}

// nodeSecret resolves a secret that a node's file names; empty: there is none.
func (p *program) nodeSecret(path, key, reference string) (string, error) {
	if reference == "" {
		return "", nil
	}
	getenv := func(name string) string { return strings.TrimSpace(p.env[name]) }
	text, err := secret.ResolveIn(reference, "the environment", getenv)
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", path, key, err)
	}
	return text, nil
}
