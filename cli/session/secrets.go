package session

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/dataplane/mask"
	"cohort/dataplane/storage/secret"
)

// MaskReference returns the value of a flag that names a mask key. Its default is env:MASK_KEY if that variable is set, and else "".
func (p *Session) MaskReference(flag string) string {
	if flag == "" && p.Env["MASK_KEY"] != "" {
		return "env:MASK_KEY"
	}
	return flag
}

// MaskKey resolves a key reference on this machine. An empty reference and mask.Public select the public key.
func (p *Session) MaskKey(ref string) ([]byte, error) {
	if ref == "" || ref == mask.Public {
		return []byte(mask.DefaultKey), nil
	}
	key, err := secret.ResolveIn(ref, "the environment", func(name string) string { return p.Env[name] })
	return []byte(key), err
}

// Token returns the API token from --token-file, COHORT_TOKEN or a saved login, in that order. It returns "" if there
// is none.
func (p *Session) Token(c *cli.Context) (string, error) {
	if path := c.String("token-file"); path != "" {
		return p.ReadTokenFile(path)
	}
	if token := p.Env["COHORT_TOKEN"]; token != "" {
		return token, nil
	}
	l, err := p.ReadLogins()
	return l.LoginTo(c.String("addr")).Token, err
}

// ReadTokenFile reads a token from a file; "-" is standard input.
func (p *Session) ReadTokenFile(path string) (string, error) {
	from := p.In
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
		defer f.Close() //nolint:errcheck // read only
		from = f
	}
	text, err := io.ReadAll(io.LimitReader(from, 1<<16))
	if err != nil {
		return "", fmt.Errorf("--token-file: %w", err)
	}
	if text := strings.TrimSpace(string(text)); text != "" {
		return text, nil
	}
	return "", fmt.Errorf("--token-file: %s is empty", path)
}
