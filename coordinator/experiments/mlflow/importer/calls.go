package importer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

const (
	trackingAPI  = "/api/2.0/mlflow/"
	importAPI    = trackingAPI + "cohort-import/"
	artifactsAPI = "/api/2.0/mlflow-artifacts/artifacts"

	// An unavailable server is retried for about a minute. An internal error is usually permanent, so it gets fewer
	// tries.
	triesIfUnavailable = 9
	triesIfBroken      = 3
)

// classifyError returns the maximum number of tries for a request that fails with err. fatal means that the import must
// stop after the last try, because all other requests would fail too.
func classifyError(err error) (tries int, fatal bool) {
	if e, ok := errors.AsType[*sourceError](err); ok {
		switch {
		case e.status == statusNeverReached || e.status == http.StatusUnauthorized:
			return 1, true
		case e.status == statusNoResponse || e.status == http.StatusTooManyRequests || e.status == http.StatusServiceUnavailable:
			return triesIfUnavailable, true
		case e.status > http.StatusNotImplemented: // not fatal, because a proxy may time out on one large item while other requests succeed
			return triesIfUnavailable, false
		case e.status == statusBrokenBody || e.status == http.StatusInternalServerError:
			return triesIfBroken, false
		}
	}
	if e, ok := errors.AsType[*wire.Error](err); ok {
		switch e.Code {
		case wire.CodeUnauthenticated, wire.CodeDenied:
			return 1, true
		case wire.CodeNoLeader, wire.CodeTooMany:
			return triesIfUnavailable, true
		case wire.CodeInternal:
			return triesIfBroken, false
		default:
		}
	}
	return 1, false
}

// retry calls do until it succeeds, with exponential backoff and jitter.
func (im *Importer) retry(ctx context.Context, do func() error) error {
	for try := 1; ctx.Err() == nil; try++ {
		err := do()
		if tries, fatal := classifyError(err); try >= tries {
			if fatal {
				im.stop(err)
			}
			if try > 1 {
				im.locked(func() { im.progress.Retry = "" })
			}
			return err
		}
		im.locked(func() { im.progress.Retry = err.Error() })
		pause := im.Backoff << (try - 1)
		if e, ok := errors.AsType[*sourceError](err); ok {
			pause = max(pause, e.retryAfter)
		}
		sleep.For(ctx, pause+rand.N(pause/4+time.Nanosecond))
	}
	return context.Cause(ctx)
}

// fields are the parameters of a request. The values of a GET are strings or lists of strings.
type fields map[string]any

func (f fields) query() string {
	values := url.Values{}
	for name, value := range f {
		if list, ok := value.([]string); ok {
			values[name] = list
		} else {
			values.Set(name, fmt.Sprint(value))
		}
	}
	return "?" + strings.ReplaceAll(values.Encode(), "+", "%20")
}

// read sends a request to the source, with retries.
func (im *Importer) read(ctx context.Context, method, path string, f fields, out any) (err error) {
	var body []byte
	if method == http.MethodGet {
		path += f.query()
	} else if body, err = json.Marshal(f); err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	return im.retry(ctx, func() error { return im.Source.call(ctx, path, body, out) })
}

// readAll fetches all pages of a paginated call, and returns their entries. list is the name of the response field that
// holds the entries.
func readAll[T any](ctx context.Context, im *Importer, method, path, list string, f fields) (all []T, err error) {
	f = maps.Clone(f)
	for seen := map[string]bool{}; ; {
		var page map[string]json.RawMessage
		if err := im.read(ctx, method, path, f, &page); err != nil {
			return all, err // return the earlier pages too, so that the caller can tell that the source supports the call
		}
		var entries []T
		var token string
		if err := errors.Join(decodeField(page, list, &entries), decodeField(page, "next_page_token", &token)); err != nil {
			return nil, err
		}
		all = append(all, entries...)
		if token == "" {
			return all, nil
		}
		if seen[token] {
			return nil, errors.New("the MLflow server returned the same page token twice")
		}
		seen[token] = true
		f["page_token"] = token
	}
}

func decodeField(object map[string]json.RawMessage, name string, into any) error {
	if text, ok := object[name]; ok {
		if err := json.Unmarshal(text, into); err != nil {
			return fmt.Errorf("decode %s from the MLflow server: %w", name, err)
		}
	}
	return nil
}

// isUnsupported reports whether err means that the source lacks an endpoint. For example, MLflow 2.x has no logged
// models.
func isUnsupported(err error) bool {
	e, ok := errors.AsType[*sourceError](err)
	return ok && (e.status == http.StatusNotFound || e.status == http.StatusMethodNotAllowed || e.status == http.StatusNotImplemented)
}

// write sends an import call to the cluster, with retries.
func (im *Importer) write(ctx context.Context, call string, in, out any) error {
	text, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("encode request: %w", err)
	}
	body := func() (io.Reader, error) { return bytes.NewReader(text), nil } //nolint:unparam // the signature is that of CallMLflow
	return im.retry(ctx, func() error { return im.Cluster.CallMLflow(ctx, http.MethodPost, importAPI+call, body, out) })
}

// readStamps fetches the fingerprints (stamps) of the points and files that the cluster already has for a run or logged
// model. It does not retry.
func (im *Importer) readStamps(ctx context.Context, owner string) (stamps map[string]string, err error) {
	err = im.Cluster.CallMLflow(ctx, http.MethodGet, importAPI+"stamps"+fields{"key": owner}.query(), nil, &stamps)
	return stamps, err
}

// integer is a number that protobuf's JSON may write as a string.
type integer int64

// UnmarshalJSON implements json.Unmarshaler.
func (n *integer) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	parsed, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64)
	if err != nil {
		return fmt.Errorf("%.40s is not an integer", text)
	}
	*n = integer(parsed)
	return nil
}
