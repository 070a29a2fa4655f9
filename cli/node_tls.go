package cli

import (
	"fmt"
	"strings"

	"cohort/cli/node"
	"cohort/coordinator/auth/pki"
	"cohort/dataplane/storage/secret"
)

// tlsSpec is the section tls of a node's file.
type tlsSpec struct {
	Mode  string   `yaml:"mode"`
	Names []string `yaml:"names"`
	Cert  string   `yaml:"cert"`
	Key   string   `yaml:"key"`
}

// nodeTLS returns how a node protects its connections. The token with which it joins is looked for only
// while it has no certificate, since it may be gone afterwards.
func (p *program) nodeTLS(path string, s tlsSpec, joinToken, dir string) (t node.TLS, err error) {
	t = node.TLS{Mode: s.Mode, Names: s.Names, Cert: s.Cert, Key: s.Key}
	if !pki.Exists(dir) {
		t.JoinToken, err = p.nodeSecret(path, "join_token", joinToken)
	}
	return t, err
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
