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

// Forms lists the forms of a secret reference, for use in messages.
const Forms = "env:NAME, file:PATH or vault:PATH#FIELD"

// maxBytes is the maximum size of a secret file. A larger file is almost certainly the wrong file.
const maxBytes = 1 << 20

var errLiteral = errors.New("a secret must be a reference (" + Forms + "), not a literal value")

var envName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// IsReference reports whether text is a secret reference.
func IsReference(text string) bool {
	kind, rest, ok := strings.Cut(text, ":")
	if kind == "vault" {
		return isVaultField(rest)
	}
	return ok && (kind == "env" || kind == "file") && rest != "" && !strings.HasPrefix(rest, "//")
}

// Resolve returns the secret that a reference names. It trims surrounding whitespace from files and Vault fields.
// process is the name of this process in error messages, such as "worker". The error wraps ErrUnavailable if a retry
// may succeed.
func Resolve(ref, process string) (string, error) {
	return ResolveIn(ref, "the environment of this "+process, os.Getenv)
}

// ResolveIn is like Resolve, but looks up variables with getenv. The parameter whose describes that environment in
// error messages. Errors quote only valid references, so a literal secret that is given by mistake is not leaked.
func ResolveIn(ref, whose string, getenv func(string) string) (string, error) {
	return resolve(ref, whose, getenv, strings.TrimSpace)
}

// ResolvePassword is like Resolve, but trims only trailing line breaks, because a password may begin or end with
// spaces.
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
			text = trim(text)
			if text != "" {
				return text, nil
			}
			err = errors.New("the field is empty")
		}
		return "", fmt.Errorf("%s: %w", ref, err)
	}
	return "", errLiteral
}

// readFile reads a secret from a file. Its errors omit the path.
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
