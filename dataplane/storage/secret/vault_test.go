package secret_test

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dataplane/storage/secret"
)

const token, key = "hvs.token-of-the-test", "the key itself "

// server is a fake of the documented Vault and OpenBao HTTP API. It has two KV engines, secret/ of version 2 and old/
// of version 1, and accepts one token and one namespace.
type server struct {
	sealed, standby, broken bool
	behind                  int // number of upcoming requests that get status 412
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer := func(status int, body any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	}
	fault := func(status int, text ...string) {
		answer(status, map[string]any{"errors": append([]string{}, text...)})
	}
	data := func(fields map[string]any) { answer(http.StatusOK, map[string]any{"request_id": "1", "data": fields}) }
	fields := map[string]any{"key": key + "\n", "port": 5432, "empty": "", "list": []string{"hidden"}}
	path := strings.TrimPrefix(r.URL.Path, "/v1/")
	mount, isMount := strings.CutPrefix(path, "sys/internal/ui/mounts/")
	switch {
	case s.sealed:
		fault(http.StatusServiceUnavailable, "Vault is sealed")
	case s.broken:
		_, _ = io.WriteString(w, "<html>"+key)
	case s.behind > 0:
		s.behind--
		fault(http.StatusPreconditionFailed, "required index state not present")
	case s.standby:
		s.standby = false
		http.Redirect(w, r, r.URL.Path, http.StatusTemporaryRedirect)
	case r.Header.Get("X-Vault-Token") != token || r.Header.Get("X-Vault-Namespace") != "school":
		fault(http.StatusForbidden, "permission denied")
	case isMount && strings.HasPrefix(mount, "secret/"):
		data(map[string]any{"path": "school/secret/", "type": "kv", "options": map[string]string{"version": "2"}})
	case isMount && strings.HasPrefix(mount, "old/"):
		data(map[string]any{"path": "old/", "type": "kv", "options": nil})
	case isMount || path == "old/closed":
		fault(http.StatusForbidden, "preflight capability check returned 403")
	case path == "secret/data/app/db":
		data(map[string]any{"data": fields, "metadata": map[string]any{"version": 3, "deletion_time": ""}})
	case path == "secret/data/deleted":
		answer(http.StatusNotFound, map[string]any{"data": map[string]any{"data": nil, "metadata": map[string]any{"version": 1}}})
	case path == "old/app":
		data(fields)
	default:
		fault(http.StatusNotFound)
	}
}

func write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startVault starts a TLS server, and returns it with the environment variables that point to it.
func startVault(t *testing.T) (*server, map[string]string) {
	t.Helper()
	s := &server{}
	listening := httptest.NewTLSServer(s)
	t.Cleanup(listening.Close)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: listening.Certificate().Raw})
	return s, map[string]string{
		"VAULT_ADDR": listening.URL, "VAULT_NAMESPACE": "school",
		"VAULT_CACERT": write(t, "ca.pem", string(ca)), "VAULT_TOKEN_FILE": write(t, "token", token+"\n"),
	}
}

func TestVault_ResolvesFields(t *testing.T) {
	s, env := startVault(t)
	for name, value := range env {
		t.Setenv(name, value)
	}
	for ref, want := range map[string]string{
		"vault:secret/app/db#key": key, "vault:secret/app/db#port": "5432", "vault:old/app#key": key,
	} {
		s.standby, s.behind = true, 2 // the server redirects to itself once
		if got, err := secret.ResolvePassword(ref, "worker"); got != want || err != nil || !secret.IsReference(ref) {
			t.Errorf("%s gives %q, %v, want %q", ref, got, err, want)
		}
		if got, err := secret.Resolve(ref, "worker"); got != strings.TrimSpace(want) || err != nil {
			t.Errorf("%s gives %q, %v without blanks", ref, got, err)
		}
	}
}

func TestVault_ErrorsNameTheirCause(t *testing.T) {
	s, env := startVault(t)
	const ref, other = "vault:secret/app/db#key", "vault:secret/app/db#"
	closed := httptest.NewServer(nil)
	closed.Close()
	for name, c := range map[string]struct {
		ref, want string
		again     bool // whether a retry may help
		env       map[string]string
		state     server
	}{
		"no_address":    {ref: ref, want: "the environment has no VAULT_ADDR", env: map[string]string{"VAULT_ADDR": ""}},
		"no_url":        {ref: ref, want: "VAULT_ADDR is not an http or https URL", env: map[string]string{"VAULT_ADDR": "vault:8200"}},
		"bao_first":     {ref: ref, want: "VAULT_ADDR is not an http or https URL", env: map[string]string{"BAO_ADDR": "vault:8200"}},
		"unreachable":   {ref: ref, want: "not available: dial tcp", again: true, env: map[string]string{"VAULT_ADDR": closed.URL}},
		"foreign_ca":    {ref: ref, want: "certificate", again: true, env: map[string]string{"VAULT_CACERT": ""}},
		"no_ca":         {ref: ref, want: "VAULT_CACERT: no such file", env: map[string]string{"VAULT_CACERT": "/no/such"}},
		"empty_ca":      {ref: ref, want: "VAULT_CACERT: the file contains no PEM certificate", env: map[string]string{"VAULT_CACERT": write(t, "ca", "")}},
		"no_token":      {ref: ref, want: "VAULT_TOKEN_FILE is not set", env: map[string]string{"VAULT_TOKEN_FILE": "", "HOME": t.TempDir()}},
		"token_itself":  {ref: ref, want: "VAULT_TOKEN_FILE: no such file", env: map[string]string{"VAULT_TOKEN_FILE": token}},
		"many_tokens":   {ref: ref, want: "more than a token", env: map[string]string{"VAULT_TOKEN_FILE": write(t, "t", token+"\n"+token)}},
		"expired_token": {ref: ref, want: "permission denied to read secret/app/db: check that the token has not expired", env: map[string]string{"VAULT_TOKEN_FILE": write(t, "t", "old")}},
		"sealed":        {ref: ref, want: "it is sealed", again: true, state: server{sealed: true}},
		"no_vault":      {ref: ref, want: "does not respond like a Vault server", state: server{broken: true}},
		"no_engine":     {ref: "vault:none/app#key", want: "permission denied to read none/app: "},
		"no_policy":     {ref: "vault:old/closed#key", want: "permission denied to read old/closed: "},
		"no_path":       {ref: "vault:secret/none#key", want: "has no such path"},
		"no_old_path":   {ref: "vault:old/none#key", want: "has no such path"},
		"deleted":       {ref: "vault:secret/deleted#key", want: "has no such path"},
		"no_field":      {ref: other + "none", want: "the secret at this path has no such field"},
		"empty_field":   {ref: other + "empty", want: "the field is empty"},
		"list":          {ref: other + "list", want: "neither text nor a number"},
	} {
		t.Run(name, func(t *testing.T) {
			*s = c.state
			getenv := func(name string) string {
				if value, ok := c.env[name]; ok {
					return value
				}
				return env[name]
			}
			got, err := secret.ResolveIn(c.ref, "the environment", getenv)
			if got != "" || err == nil || !strings.HasPrefix(err.Error(), c.ref+": ") || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%q, %v; want %s", got, err, c.want)
			}
			if errors.Is(err, secret.ErrUnavailable) != c.again {
				t.Errorf("%v: trying again may help: %t", err, !c.again)
			}
			for _, hidden := range []string{token, strings.TrimSpace(key), "hidden"} {
				if strings.Contains(err.Error(), hidden) {
					t.Errorf("%v tells %q", err, hidden)
				}
			}
		})
	}
}

// A request carries the token, so it must not follow a standby server's redirect from HTTPS to HTTP.
func TestVault_RejectsRedirectFromHTTPSToHTTP(t *testing.T) {
	_, env := startVault(t)
	asked := false
	plain := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked = true }))
	t.Cleanup(plain.Close)
	standby := httptest.NewTLSServer(http.RedirectHandler(plain.URL, http.StatusTemporaryRedirect))
	t.Cleanup(standby.Close)
	env["VAULT_ADDR"] = standby.URL // all httptest servers share one certificate
	_, err := secret.ResolveIn("vault:old/app#key", "the environment", func(name string) string { return env[name] })
	if err == nil || !strings.Contains(err.Error(), "redirects") || asked {
		t.Errorf("%v, asked without TLS: %t", err, asked)
	}
}

func TestVault_RejectsMalformedReferences(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"vault:", "vault:8200", "vault:word#key", "vault:a/word", "vault:a/word#", "vault:a//word#key", "vault:/a/word#key",
		"vault:a/../word#key", "vault:a/b#word#key", "vault:postgres://me:word@host/db#key", "vault:a/b c#word",
	} {
		if _, err := secret.Resolve(text, "worker"); secret.IsReference(text) || err == nil || strings.Contains(err.Error(), "word") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
