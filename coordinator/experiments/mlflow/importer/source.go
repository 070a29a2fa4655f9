package importer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// headerTimeout is long because MLflow fetches a whole artifact from its store before it responds.
const headerTimeout = 30 * time.Minute

// Source is a client of the MLflow server that is imported.
type Source struct {
	url           string // without credentials
	authorization string
	workspace     string   // empty selects the server's default workspace
	secrets       []string // removed from the source's error messages
	http          *http.Client
	reached       atomic.Bool
}

// NewSource returns a client of the server at address. env holds the MLFLOW_TRACKING_* variables for credentials
// and TLS, and MLFLOW_WORKSPACE. They mean the same as for MLflow's client. Credentials in the address take precedence.
func NewSource(address string, env map[string]string) (*Source, error) {
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.RawQuery != "" || strings.Contains(u.Path+u.Fragment, "@") {
		return nil, errors.New("the URL must be the http:// or https:// address of an MLflow server") // omit the URL: it may contain a password
	}
	user := env["MLFLOW_TRACKING_USERNAME"]
	password := env["MLFLOW_TRACKING_PASSWORD"]
	token := env["MLFLOW_TRACKING_TOKEN"]
	basic := user != "" && password != ""
	if u.User != nil {
		user = u.User.Username()
		basic = true
		password, _ = u.User.Password()
	}
	u.User = nil
	u.Fragment = ""
	s := &Source{url: strings.TrimRight(u.String(), "/"), workspace: strings.TrimSpace(env["MLFLOW_WORKSPACE"])}
	if basic {
		encoded := base64.StdEncoding.EncodeToString([]byte(user + ":" + password))
		s.authorization = "Basic " + encoded
		s.secrets = []string{encoded, cmp.Or(password, encoded)}
	} else if token != "" {
		s.authorization = "Bearer " + token
		s.secrets = []string{token}
	}
	config, err := readTLSConfig(env)
	if err != nil {
		return nil, err
	}
	s.http = &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, TLSHandshakeTimeout: time.Minute,
		ResponseHeaderTimeout: headerTimeout, MaxIdleConnsPerHost: MaxParallel,
		DisableCompression: true, // some servers label .gz artifacts with Content-Encoding, and Go would unpack them
	}}
	return s, nil
}

// Close drops idle connections.
func (s *Source) Close() { s.http.CloseIdleConnections() }

func readTLSConfig(env map[string]string) (*tls.Config, error) {
	insecure, _ := strconv.ParseBool(env["MLFLOW_TRACKING_INSECURE_TLS"]) // an unset or invalid value means false
	config := &tls.Config{InsecureSkipVerify: insecure}
	if path := env["MLFLOW_TRACKING_SERVER_CERT_PATH"]; path != "" {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("read MLFLOW_TRACKING_SERVER_CERT_PATH: %w", err)
		}
		if config.RootCAs, err = x509.SystemCertPool(); err != nil { // add to the system's CAs, because the variable may hold cohort's CA, and the source may need a public CA
			config.RootCAs = x509.NewCertPool()
		}
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("MLFLOW_TRACKING_SERVER_CERT_PATH: %s contains no PEM certificate", path)
		}
	}
	if path := env["MLFLOW_TRACKING_CLIENT_CERT_PATH"]; path != "" {
		pair, err := tls.LoadX509KeyPair(path, path)
		if err != nil {
			return nil, fmt.Errorf("read MLFLOW_TRACKING_CLIENT_CERT_PATH: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// checkRedirect follows redirects only within the source, so that no other server gets its credentials.
func checkRedirect(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host || len(via) > 5 {
		return http.ErrUseLastResponse
	}
	return nil
}

// Values of sourceError.status for failures that have no HTTP status.
const (
	statusNeverReached = -iota - 1 // the first request failed, so the address is probably wrong
	statusNoResponse
	statusBrokenBody
)

// sourceError is a failed request to the source.
type sourceError struct {
	status     int
	message    string
	retryAfter time.Duration
}

func (e *sourceError) Error() string { return "MLflow server: " + e.message }

func (s *Source) errorf(status int, format string, args ...any) *sourceError {
	message := fmt.Sprintf(format, args...)
	for _, secret := range s.secrets {
		message = strings.ReplaceAll(message, secret, "***")
	}
	return &sourceError{status: status, message: fmt.Sprintf("%.500s", message)}
}

// open sends one request and returns the body of a successful response. It sends a POST if body is not nil.
func (s *Source) open(ctx context.Context, path string, body []byte) (io.ReadCloser, error) {
	method := http.MethodGet
	if body != nil {
		method = http.MethodPost
	}
	q, err := http.NewRequestWithContext(ctx, method, s.url+path, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("build request: %w", err)
	}
	if body != nil {
		q.Header.Set("Content-Type", "application/json")
	}
	if s.authorization != "" {
		q.Header.Set("Authorization", s.authorization)
	}
	if s.workspace != "" {
		q.Header.Set(workspaceHeader, s.workspace)
	}
	r, err := s.http.Do(q)
	switch {
	case err != nil && s.reached.Load():
		return nil, s.errorf(statusNoResponse, "%v", err)
	case err != nil:
		return nil, s.errorf(statusNeverReached, "%v", err)
	}
	s.reached.Store(true)
	if r.StatusCode == http.StatusOK {
		return r.Body, nil
	}
	defer r.Body.Close() //nolint:errcheck // read only
	return nil, s.responseError(r)
}

func (s *Source) responseError(r *http.Response) error {
	var reply struct{ Message string }
	_ = json.NewDecoder(io.LimitReader(r.Body, 1<<16)).Decode(&reply) // errors are ignored, because a proxy's error page is not JSON
	switch {
	case r.StatusCode == http.StatusUnauthorized:
		reply.Message = "set MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD, to valid credentials"
	case r.StatusCode/100 == 3:
		reply.Message = "redirects to other servers are not followed: use the server's final URL"
	}
	e := s.errorf(r.StatusCode, "status %d: %s", r.StatusCode, cmp.Or(reply.Message, http.StatusText(r.StatusCode)))
	if seconds, err := strconv.ParseUint(r.Header.Get("Retry-After"), 10, 8); err == nil {
		e.retryAfter = time.Duration(seconds) * time.Second
	}
	return e
}

// call sends one request and decodes its response.
func (s *Source) call(ctx context.Context, path string, body []byte, out any) error {
	r, err := s.open(ctx, path, body)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if err != nil {
		return s.errorf(statusBrokenBody, "read response: %v", err)
	}
	if err := json.Unmarshal(text, out); err != nil {
		return s.errorf(http.StatusOK, "the response is not in MLflow's format: %v", err)
	}
	return nil
}
