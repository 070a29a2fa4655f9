package secret

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"cohort/dataplane/support/sleep"
)

// errNoPath means that the path does not exist, or that its latest version is deleted.
var errNoPath = errors.New("the Vault server has no such path")

// readFields returns the fields of a secret in a KV secrets engine of version 1 or 2.
func (v *vault) readFields(ctx context.Context, name string) (map[string]json.RawMessage, error) {
	var mount struct {
		Path    string
		Options struct{ Version string }
	}
	err := v.get(ctx, "sys/internal/ui/mounts/"+name, &mount)
	if err != nil && !errors.Is(err, errNoPath) { // servers that predate KV version 2 lack this endpoint
		return nil, err
	}
	if mount.Options.Version != "2" {
		var fields map[string]json.RawMessage
		err := v.get(ctx, name, &fields)
		return fields, err
	}
	// The mount's path starts with its namespaces, including those in the request's header. Strip them.
	prefix := mount.Path
	for !strings.HasPrefix(name, prefix) {
		_, prefix, _ = strings.Cut(prefix, "/")
	}
	var version struct{ Data map[string]json.RawMessage }
	err = v.get(ctx, prefix+"data/"+strings.TrimPrefix(name, prefix), &version)
	return version.Data, err
}

// errStandbyLagging means that a standby server has not yet replicated the token from the active server. Vault then
// responds with status 412, and clients should retry (see "eventual consistency" in its documentation).
var errStandbyLagging = fmt.Errorf("%w: this standby server lags behind the active server and has not received the token yet", ErrUnavailable)

// firstRetryDelay is the delay before the first retry after errStandbyLagging. It doubles with each retry.
const firstRetryDelay = 20 * time.Millisecond

// get is like getOnce, but retries after errStandbyLagging until ctx is done.
func (v *vault) get(ctx context.Context, name string, data any) error {
	for pause := firstRetryDelay; ; pause *= 2 {
		err := v.getOnce(ctx, name, data)
		if !errors.Is(err, errStandbyLagging) || !sleep.For(ctx, pause) {
			return err
		}
	}
}

// getOnce requests a path and decodes the response's "data" field into data. Errors contain neither the response nor
// the URL.
func (v *vault) getOnce(ctx context.Context, name string, data any) error {
	u := *v.address
	u.Path = path.Join("/", u.Path, "v1", name)
	u.RawPath = ""
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), http.NoBody)
	if err != nil {
		return errors.Unwrap(err)
	}
	req.Header.Set("X-Vault-Request", "true")
	req.Header.Set("X-Vault-Token", v.token)
	if v.namespace != "" {
		req.Header.Set("X-Vault-Namespace", v.namespace)
	}
	resp, err := v.http.Do(req)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, errors.Unwrap(err))
	}
	defer resp.Body.Close() //nolint:errcheck // it is only read
	if err := checkStatus(resp.StatusCode, name); err != nil {
		return err
	}
	answer := struct{ Data any }{data}
	if json.NewDecoder(io.LimitReader(resp.Body, 2*maxBytes)).Decode(&answer) != nil {
		return errors.New("the server at VAULT_ADDR does not respond like a Vault server")
	}
	return nil
}

// checkStatus returns the error for an HTTP status, or nil for 200.
func checkStatus(status int, name string) error {
	switch {
	case status == http.StatusOK:
		return nil
	case status == http.StatusForbidden:
		return fmt.Errorf("permission denied to read %s: check that the token has not expired, that its policy allows the "+
			"path, and that a secrets engine is mounted there", strings.TrimPrefix(name, "sys/internal/ui/mounts/"))
	case status == http.StatusNotFound:
		return errNoPath
	case status == http.StatusPreconditionFailed:
		return errStandbyLagging
	case status == http.StatusServiceUnavailable:
		return fmt.Errorf("%w: it is sealed, or in maintenance", ErrUnavailable)
	case status >= http.StatusInternalServerError || status == http.StatusTooManyRequests:
		return fmt.Errorf("%w: it responded with status %d", ErrUnavailable, status)
	}
	return fmt.Errorf("the Vault server responded with status %d", status)
}

// textOf returns the value of a string or number field as text.
func textOf(field json.RawMessage) (string, error) {
	var text string
	var number json.Number
	switch {
	case field == nil:
		return "", errors.New("the secret at this path has no such field")
	case json.Unmarshal(field, &text) == nil:
		return text, nil
	case json.Unmarshal(field, &number) == nil:
		return number.String(), nil
	}
	return "", errors.New("the field is neither text nor a number")
}
