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

// ErrUnavailable means that the server of a secret cannot be reached, is sealed or has failed.
// Trying again may help.
var ErrUnavailable = errors.New("the Vault server is not available")

// vaultTime is the time for all requests that read one secret.
const vaultTime = 5 * time.Second

// vaultField is PATH#FIELD. Neither part has an @ or a colon, as a URL with a password has.
var vaultField = regexp.MustCompile(`^([^\s#:@]+/[^\s#:@]+)#([^\s#:@]+)$`)

func isVaultField(text string) bool {
	parts := vaultField.FindStringSubmatch(text)
	return parts != nil && path.Clean("/"+parts[1]) == "/"+parts[1]
}

// vault reads secrets of one server of Vault or OpenBao.
type vault struct {
	http             *http.Client
	address          *url.URL
	token, namespace string
}

// readVault reads the field that PATH#FIELD names, in vaultTime at most. The path is the one that
// "vault kv get" takes.
//
//nolint:contextcheck // callers need no context for a call this short, and have none at the start
func readVault(name, whose string, getenv func(string) string) (string, error) {
	v, err := openVault(whose, getenv)
	if err != nil {
		return "", err
	}
	defer v.http.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.Background(), vaultTime)
	defer cancel()
	secretPath, field, _ := strings.Cut(name, "#")
	fields, err := v.readFields(ctx, secretPath)
	if err != nil {
		return "", err
	}
	return textOf(fields[field])
}

// openVault returns the server that the environment names, with the variables of its own clients:
// each is looked for as BAO_NAME and as VAULT_NAME.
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
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("VAULT_ADDR is not an http or https URL")
	}
	roots, err := readRoots(setting("CACERT"))
	if err != nil {
		return nil, fmt.Errorf("cannot load the CA certificate file in VAULT_CACERT: %w", err)
	}
	// Agents write a new token before the last one expires, so it is read for each secret. Errors
	// leave out the file's name, which may be the token by mistake.
	file, from := setting("TOKEN_FILE"), "the file of VAULT_TOKEN_FILE"
	if file == "" {
		file, from = path.Join(getenv("HOME"), ".vault-token"), "VAULT_TOKEN_FILE is not set, and ~/.vault-token"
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

// readRoots reads the certificates that may sign the server's; nil are those of the system.
func readRoots(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil //nolint:nilnil // as tls.Config has it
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

// checkRedirect lets a standby server redirect once, to the active one, and never from TLS to none:
// the request has the token.
func checkRedirect(to *http.Request, via []*http.Request) error {
	if len(via) > 1 || via[0].URL.Scheme == "https" && to.URL.Scheme != "https" {
		return errors.New("the server redirects more than once, or from https to http")
	}
	return nil
}
