package server

import (
	"fmt"
	"strings"

	"cohort/coordinator/auth/pki"
	"cohort/dataplane/storage/secret"
)

// initialJoinToken resolves a node's join token. If the node already has a certificate, a missing token is not an
// error, because operators may remove the secret after the node has joined.
func (p *program) initialJoinToken(path, reference, dir string) (string, error) {
	token, err := p.nodeSecret(path, "join_token", reference)
	if err != nil && pki.Exists(dir) {
		return "", nil //nolint:nilerr // the node has joined, so the secret may be missing
	}
	return token, err
}

// nodeSecret resolves a secret reference from a node's configuration file. It returns "" for an empty reference.
func (p *program) nodeSecret(path, key, reference string) (string, error) {
	if reference == "" {
		return "", nil
	}
	getenv := func(name string) string { return strings.TrimSpace(p.Env[name]) }
	text, err := secret.ResolveIn(reference, "the environment", getenv)
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", path, key, err)
	}
	return text, nil
}
