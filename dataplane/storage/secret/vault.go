package secret

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"time"
)

// ErrUnavailable means that the Vault server is unreachable, sealed or failing. A retry may succeed.
var ErrUnavailable = errors.New("the Vault server is not available")

// vaultTimeout is the total timeout for the requests that read one secret.
const vaultTimeout = 5 * time.Second

// vaultField matches PATH#FIELD. It excludes "@" and ":", so that a URL with a password never matches.
var vaultField = regexp.MustCompile(`^([^\s#:@]+/[^\s#:@]+)#([^\s#:@]+)$`)

func isVaultField(text string) bool {
	parts := vaultField.FindStringSubmatch(text)
	return parts != nil && path.Clean("/"+parts[1]) == "/"+parts[1]
}

// vault is a client for one Vault or OpenBao server.
type vault struct {
	http             *http.Client
	address          *url.URL
	token, namespace string
}

// readVault reads the field that PATH#FIELD names, within vaultTimeout. PATH is the path that "vault kv get" takes.
//
//nolint:contextcheck // the call has its own short timeout, and callers at startup have no context
func readVault(name, whose string, getenv func(string) string) (string, error) {
	v, err := openVault(whose, getenv)
	if err != nil {
		return "", err
	}
	defer v.http.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), vaultTimeout)
	defer cancel()
	secretPath, field, _ := strings.Cut(name, "#")
	fields, err := v.readFields(ctx, secretPath)
	if err != nil {
		return "", err
	}
	return textOf(fields[field])
}

// openVault returns a client that is configured by the official clients' environment variables. Each BAO_ variable
// takes precedence over the corresponding VAULT_ variable.
func openVault(whose string, getenv func(string) string) (*vault, error) {
	setting := func(name string) string {
		if text := getenv("BAO_" + name); text != "" {
			return text
		}
		return getenv("VAULT_" + name)
	}
	address := setting("ADDR")
	if address == "" {
		return nil, fmt.Errorf("%s has no VAULT_ADDR: set it to the URL of the Vault server", whose)
	}
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, errors.New("VAULT_ADDR is not an http or https URL")
	}
	roots, err := readRoots(setting("CACERT"))
	if err != nil {
		return nil, fmt.Errorf("cannot load the CA certificate file in VAULT_CACERT: %w", err)
	}
	// Vault agents renew the token file before the token expires, so the file is reread for each secret. Errors omit
	// the file's name, in case the variable holds the token itself.
	file := setting("TOKEN_FILE")
	from := "the file of VAULT_TOKEN_FILE"
	if file == "" {
		file = path.Join(getenv("HOME"), ".vault-token")
		from = "VAULT_TOKEN_FILE is not set, and ~/.vault-token"
	}
	token, err := readFile(file, strings.TrimSpace)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", from, err)
	}
	if strings.ContainsAny(token, "\r\n") {
		return nil, fmt.Errorf("%s contains more than a token", from)
	}
	client := &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
	}}
	return &vault{client, u, token, setting("NAMESPACE")}, nil
}

// readRoots reads the CA certificates for verifying the server. If file is empty, it returns nil, which selects the
// system's roots.
func readRoots(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil //nolint:nilnil // a nil pool means the system's roots in tls.Config
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, errors.Unwrap(err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, errors.New("the file contains no PEM certificate")
	}
	return roots, nil
}

// checkRedirect allows one redirect, from a standby server to the active server. It rejects a redirect from HTTPS to
// HTTP, because the request carries the token.
func checkRedirect(to *http.Request, via []*http.Request) error {
	if len(via) > 1 || (via[0].URL.Scheme == "https" && to.URL.Scheme != "https") {
		return errors.New("the server redirects more than once, or from https to http")
	}
	return nil
}
