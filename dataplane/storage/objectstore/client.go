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

	"cohort/dataplane/support/sleep"
	"cohort/dataplane/table/value"

	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
)

// client sends requests to one service, and repeats them while the service is busy.
type client struct {
	http interface {
		Do(r *http.Request) (*http.Response, error)
	}
	attempts int
	sign     func(r *http.Request, body []byte) error // adds the login; its errors are an *Error
	retries  *ratelimit.TokenRateLimit                // limits all retries together; nil: they are not limited
}

const defaultAttempts = 5

// retryCost is what a retry takes from client.retries, as in the AWS SDK.
const retryCost = 5

func (c *client) maxAttempts() int { return c.attempts }

// newHTTPClient returns a client that follows no redirections, which could lead a login elsewhere.
func newHTTPClient() *http.Client {
	return &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// A request has no stream as its body, so that it can be sent again.
type request struct {
	method string
	url    string
	header http.Header
	body   []byte
	accept int // a status that is a success too; 0: only those below 300
	// acceptEncoding is added after the request is signed, because proxies rewrite this header.
	acceptEncoding string
}

// send returns the response to a request that succeeds. The caller must close its body.
func (c *client) send(ctx context.Context, q request) (answer *http.Response, err error) {
	err = c.retry(ctx, func() error {
		answer, err = c.sendOnce(ctx, q) //nolint:bodyclose // the caller closes it
		return err
	})
	return answer, err
}

// retry calls try until it returns anything but a Busy error, or the attempts are used up.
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
		return nil, errorOfAnswer(answer)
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
		r.Body, r.ContentLength = newBody(), int64(len(q.body))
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

// firstPause is about how long a client waits before it repeats a request for the first time. Each
// further pause is twice as long, up to maxDoublings times.
const (
	firstPause   = 200 * time.Millisecond
	maxDoublings = 7
)

// waitForRetry waits before a request is repeated: as long as the service asks to, or longer with each
// attempt.
func waitForRetry(ctx context.Context, attempt int, asked time.Duration) error {
	wait := time.Duration(float64(firstPause<<min(attempt-1, maxDoublings)) * (0.5 + rand.Float64())) // spread, so that many workers do not come at once
	if !sleep.For(ctx, max(wait, min(asked, time.Minute))) {
		return cancellationError(ctx)
	}
	return nil
}

// unreadableResponse returns the error for a response that breaks off or cannot be decoded, or nil if err is nil.
func unreadableResponse(err error) error {
	if err == nil {
		return nil
	}
	return &Error{Kind: Busy, Text: "the service's response cannot be read: " + value.OneLine(err.Error())}
}

// sendOnly sends a request whose response has nothing to read.
func (c *client) sendOnly(ctx context.Context, q request) error {
	answer, err := c.send(ctx, q)
	if err != nil {
		return err
	}
	_, _ = io.Copy(io.Discard, answer.Body) // so that the connection can be used again
	return answer.Body.Close()
}

// fetch sends a request and passes the whole response body to decode. It also retries if the body breaks off, or if decode
// returns a Busy error.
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
	return unreadableResponse(xml.Unmarshal(bytes.TrimPrefix(body, []byte("\uFEFF")), into)) // Azure begins with a byte order mark
}
