package objectstore

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"reflect"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"

	"cohort/dataplane/support/sleep"
	"cohort/dataplane/table/value"
)

// client sends requests to one service, and retries them after transient errors.
type client struct {
	http interface {
		Do(r *http.Request) (*http.Response, error)
	}
	attempts int
	sign     func(r *http.Request, body []byte) error // adds the credentials; its errors are of type *Error
	retries  *ratelimit.TokenRateLimit                // retry budget shared by all requests; nil means unlimited
}

const defaultAttempts = 5

// retryCost is the number of tokens that a retry takes from client.retries, as in the AWS SDK.
const retryCost = 5

func (c *client) maxAttempts() int { return c.attempts }

// newHTTPClient returns a client that does not follow redirects, which could send credentials to another host.
func newHTTPClient() *http.Client {
	return &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// A request holds its body in memory, so that it can be retried.
type request struct {
	method string
	url    string
	header http.Header
	body   []byte
	accept int // an additional status that counts as success, besides those below 300
	// acceptEncoding is added after the request is signed, because proxies rewrite this header.
	acceptEncoding string
}

// send sends a request with retries, and returns the successful response. The caller must close its body.
func (c *client) send(ctx context.Context, q request) (answer *http.Response, err error) {
	err = c.retry(ctx, func() error {
		answer, err = c.sendOnce(ctx, q) //nolint:bodyclose // the caller closes it
		return err
	})
	return answer, err
}

// retry calls try until it succeeds, fails with an error that is not Busy, or runs out of attempts or retry budget.
func (c *client) retry(ctx context.Context, try func() error) error {
	for attempt := 1; ; attempt++ {
		err := try()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return cancellationError(ctx)
		}
		e, ok := errors.AsType[*Error](err)
		if !ok || e.Kind != Busy || attempt >= c.attempts {
			return err
		}
		if c.retries != nil {
			release, full := c.retries.GetToken(ctx, retryCost)
			if full != nil {
				return err
			}
			defer release() //nolint:errcheck // never fails
		}
		if err := waitForRetry(ctx, attempt, e.after); err != nil {
			return err
		}
	}
}

func (c *client) sendOnce(ctx context.Context, q request) (*http.Response, error) {
	ctx, dog := startWatchdog(ctx)
	answer, err := c.roundTrip(ctx, q, dog)
	if err != nil {
		defer dog.stop()
		if ctx.Err() != nil {
			return nil, connectionError(context.Cause(ctx))
		}
		return nil, err
	}
	dog.timer.Stop()
	answer.Body = watchedDownload{answer.Body, dog}
	if answer.StatusCode >= http.StatusMultipleChoices && answer.StatusCode != q.accept {
		return nil, responseError(answer)
	}
	return answer, nil
}

// roundTrip signs and sends a request, and reports the progress of its body to a watchdog.
func (c *client) roundTrip(ctx context.Context, q request, dog *watchdog) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, q.method, q.url, http.NoBody)
	if err != nil {
		return nil, &Error{Kind: Refused, Text: "the address of the service is not valid"}
	}
	if len(q.body) > 0 {
		newBody := func() io.ReadCloser { return io.NopCloser(watchedUpload{bytes.NewReader(q.body), dog}) }
		r.Body = newBody()
		r.ContentLength = int64(len(q.body))
		r.GetBody = func() (io.ReadCloser, error) { return newBody(), nil }
	}
	if q.header != nil {
		r.Header = q.header.Clone()
	}
	if err := c.sign(r, q.body); err != nil {
		return nil, err
	}
	if q.acceptEncoding != "" {
		r.Header.Set("Accept-Encoding", q.acceptEncoding)
	}
	answer, err := c.http.Do(r)
	if err != nil {
		return nil, connectionError(err)
	}
	return answer, nil
}

// firstPause is the average delay before the first retry. The delay doubles with each retry, at most maxDoublings
// times.
const (
	firstPause   = 200 * time.Millisecond
	maxDoublings = 7
)

// waitForRetry waits for the exponential backoff, or for the delay that the service asked for if that is longer. The
// requested delay is capped at one minute.
func waitForRetry(ctx context.Context, attempt int, asked time.Duration) error {
	wait := time.Duration(float64(firstPause<<min(attempt-1, maxDoublings)) * (0.5 + rand.Float64())) // jitter keeps workers from retrying at the same time
	if !sleep.For(ctx, max(wait, min(asked, time.Minute))) {
		return cancellationError(ctx)
	}
	return nil
}

// unreadableResponse returns the error for a response that is truncated or cannot be decoded, or nil if err is nil.
func unreadableResponse(err error) error {
	if err == nil {
		return nil
	}
	return &Error{Kind: Busy, Text: "the service's response cannot be read: " + value.OneLine(err.Error())}
}

// sendAndDiscard sends a request and discards the response body.
func (c *client) sendAndDiscard(ctx context.Context, q request) error {
	answer, err := c.send(ctx, q)
	if err != nil {
		return err
	}
	_, _ = io.Copy(io.Discard, answer.Body) // lets the connection be reused
	return answer.Body.Close()
}

// fetch sends a request and passes the whole response body to decode. It also retries if the body is truncated, or if
// decode returns a Busy error.
func (c *client) fetch(ctx context.Context, q request, decode func(body []byte) error) error {
	return c.retry(ctx, func() error {
		answer, err := c.sendOnce(ctx, q)
		if err != nil {
			return err
		}
		defer answer.Body.Close() //nolint:errcheck // read only
		body, err := io.ReadAll(answer.Body)
		if err != nil {
			return unreadableResponse(err)
		}
		return decode(body)
	})
}

// decodeXML sends a request, and decodes the response.
func (c *client) decodeXML(ctx context.Context, q request, into any) error {
	return c.fetch(ctx, q, func(body []byte) error {
		reflect.ValueOf(into).Elem().SetZero() // xml.Unmarshal would append to the lists of a failed attempt
		return unmarshalXML(body, into)
	})
}

func unmarshalXML(body []byte, into any) error {
	return unreadableResponse(xml.Unmarshal(bytes.TrimPrefix(body, []byte("\uFEFF")), into)) // Azure's responses start with a byte order mark
}
