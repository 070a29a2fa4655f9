package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
)

// Message is the JSON body that is posted to a webhook. Any 2xx response counts as a successful delivery. After a crash
// or a lost response, a webhook may receive the same message twice.
type Message struct {
	Version  int        `json:"version"` // version of the message format; always 1
	Kind     alert.Kind `json:"kind"`    // firing, grown, reminder, resolved, event
	Receiver string     `json:"receiver"`
	Alert    wire.Alert `json:"alert"`
}

type webhook struct {
	url, receiver string
	http          *http.Client
}

func (w *webhook) Send(ctx context.Context, n alert.Notice) error {
	return postNotice(ctx, w.http, w.url, Message{Version: 1, Kind: n.Kind, Receiver: w.receiver, Alert: n.Alert})
}

// slack posts to a Slack incoming webhook.
type slack struct {
	url  string
	http *http.Client
}

func (s *slack) Send(ctx context.Context, n alert.Notice) error {
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	text := "*" + escape.Replace(noticeHeadline(n)) + "*\n" + escape.Replace(strings.Join(noticeLines(n), "\n"))
	return postNotice(ctx, s.http, s.url, map[string]string{"text": text})
}

// maxRedirects is the maximum number of redirects that postNotice follows.
const maxRedirects = 5

// postNotice posts body as JSON and follows redirects. ref is the receiver's URL or a secret reference to it. Errors
// never contain the full URL, which may be a secret.
func postNotice(ctx context.Context, c *http.Client, ref string, body any) error {
	address, err := resolveSecret(ref)
	if err != nil {
		return err
	}
	text, err := json.Marshal(body)
	if err != nil {
		return fmt.Errorf("encode notice: %w", err)
	}
	for range maxRedirects + 1 {
		reply, err := postOnce(ctx, c, address, text) //nolint:bodyclose // postOnce closes the body
		if err != nil {
			return err
		}
		if reply.StatusCode/100 == 2 {
			return nil
		}
		if address, err = redirectTarget(reply); err != nil {
			return err
		}
	}
	return fmt.Errorf("the receiver redirected more than %d times", maxRedirects)
}

// postOnce sends one POST request, and returns the response with its body closed.
func postOnce(ctx context.Context, c *http.Client, address string, text []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(text))
	if err != nil || (r.URL.Scheme != "http" && r.URL.Scheme != "https") {
		return nil, errors.New("the URL is invalid")
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "cohort")
	reply, err := c.Do(r)
	if err != nil {
		return nil, errors.New(describeNetworkError(err))
	}
	_ = reply.Body.Close() // only the status and the headers are needed
	return reply, nil
}

// redirectTarget returns the URL at which to repeat the POST request. It rejects the statuses 302 and 303, because they
// usually lead to a page such as a login form, which would respond with 200 to anything. It also rejects redirects from
// https to http.
func redirectTarget(reply *http.Response) (string, error) {
	from := reply.Request.URL
	to, err := reply.Location()
	if err != nil || reply.StatusCode/100 != 3 {
		return "", statusError(reply)
	}
	downgraded := from.Scheme == "https" && to.Scheme != "https"
	switch reply.StatusCode {
	case http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		if !downgraded {
			if to.User == nil && to.Host == from.Host {
				to.User = from.User
			}
			return to.String(), nil
		}
	}
	// The error leaves out the path and the receiver's own host name, which may contain the secret.
	target := to.Scheme + "://" + to.Host
	if to.Host == from.Host {
		target = "the same host"
	}
	return "", fmt.Errorf("the receiver responded with status %d and a redirect to %s, which was not followed: update the receiver's address", reply.StatusCode, target)
}

// statusError returns the error for a response that is neither a success nor a redirect.
func statusError(reply *http.Response) error {
	err := &sendError{
		text: fmt.Sprintf("the receiver responded with status %d", reply.StatusCode),
		kind: classifyStatus(reply.StatusCode), retryAfter: parseRetryAfter(reply.Header, time.Now()),
	}
	if err.retryAfter > 0 {
		err.kind = outage
	}
	return err
}

func classifyStatus(status int) failureKind {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return outage
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusConflict, http.StatusGone, http.StatusMisdirectedRequest, http.StatusLocked, http.StatusTooEarly:
		return deferred // a corrected address, a rotated secret or a restarted proxy may accept the same notice
	}
	if status/100 == 4 {
		return refused
	}
	return deferred
}

// MaxRetryAfter limits the pause that a receiver can request. It is well below alert.MaxNoticeDelay, so that no notice
// expires during one pause.
const MaxRetryAfter = 15 * time.Minute

// parseRetryAfter returns the pause that a Retry-After header requests (RFC 9110, section 10.2.3), or 0 if the header is
// missing or invalid. A date is compared with the response's Date header if possible, because the clocks may differ.
func parseRetryAfter(header http.Header, now time.Time) time.Duration {
	text := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, MaxRetryAfter)
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(header.Get("Date")); err == nil {
		now = sent
	}
	return min(max(until.Sub(now), 0), MaxRetryAfter)
}
