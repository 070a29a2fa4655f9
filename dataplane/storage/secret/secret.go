// Package secret resolves secret references of the form env:NAME, file:PATH or vault:PATH#FIELD.
// Files contain references instead of secrets, so that they are safe to store, display and send.
//
// Vault and OpenBao are read with a small HTTP client. The official client,
// github.com/openbao/openbao/api/v2, would add ten modules to the binary for two GET requests. It
// also reads its settings only from the process environment, whereas cohort's commands pass in
// their environment explicitly.
package secret

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Forms says how a secret is named, for messages.
const Forms = "env:NAME, file:PATH or vault:PATH#FIELD"

// maxBytes bounds the file of a secret: a longer one is named by mistake.
const maxBytes = 1 << 20

var envName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// IsReference reports whether a text names a secret.
func IsReference(text string) bool {
	kind, rest, ok := strings.Cut(text, ":")
	if kind == "vault" {
		return isVaultField(rest)
	}
	return ok && (kind == "env" || kind == "file") && rest != "" && !strings.HasPrefix(rest, "//")
}

// Resolve reads the secret that a reference names; one of a file or of Vault without the blanks
// around it. Errors call this process what process says, such as "worker", and wrap ErrUnavailable
// where the same call may work later.
func Resolve(ref, process string) (string, error) {
	return ResolveIn(ref, "the environment of this "+process, os.Getenv)
}

// ResolveIn is Resolve with another environment, which errors call whose. No error
// repeats more than a reference: a secret written where its name belongs stays unsaid.
func ResolveIn(ref, whose string, getenv func(string) string) (string, error) {
	return resolve(ref, whose, getenv, strings.TrimSpace)
}

// ResolvePassword is Resolve for a password, which may begin and end with blanks: of a file or a
// field only the end of the line is left out.
func ResolvePassword(ref, process string) (string, error) {
	return resolve(ref, "the environment of this "+process, os.Getenv, func(text string) string { return strings.TrimRight(text, "\r\n") })
}

func resolve(ref, whose string, getenv func(string) string, trim func(string) string) (string, error) {
	kind, name, _ := strings.Cut(ref, ":")
	switch {
	case name == "":
	case kind == "env":
		if text := getenv(name); text != "" {
			return text, nil
		}
		if envName.MatchString(name) {
			return "", fmt.Errorf("%s: %s has no %s", ref, whose, name)
		}
	case kind == "file":
		text, err := readFile(name, trim)
		if err == nil {
			return text, nil
		}
		if !strings.ContainsAny(name, "@\n") && !strings.Contains(name, "://") {
			return "", fmt.Errorf("%s: %w", ref, err)
		}
	case kind == "vault" && isVaultField(name):
		text, err := readVault(name, whose, getenv)
		if err == nil {
			if text = trim(text); text != "" {
				return text, nil
			}
			err = errors.New("the field is empty")
		}
		return "", fmt.Errorf("%s: %w", ref, err)
	}
	return "", errors.New("a secret must be a reference (" + Forms + "), not a literal value")
}

// readFile reads a secret. Errors leave out the path.
func readFile(path string, trim func(string) string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", errors.Unwrap(err)
	}
	if len(content) > maxBytes {
		return "", fmt.Errorf("the file is too large for a secret: it has %d bytes", len(content))
	}
	text := trim(string(content))
	if text == "" {
		return "", errors.New("the file is empty")
	}
	return text, nil
}
