package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
)

// Message is the JSON body that a webhook gets by POST. Any 2xx answer means that it was
// received. A message about the same incident and kind may come twice, after a crash or a lost
// answer.
type Message struct {
	Version  int        `json:"version"` // 1
	Kind     alert.Kind `json:"kind"`    // firing, grown, reminder, resolved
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

// slack posts to an incoming webhook of Slack.
type slack struct {
	url  string
	http *http.Client
}

func (s *slack) Send(ctx context.Context, n alert.Notice) error {
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	text := "*" + escape.Replace(noticeHeadline(n)) + "*\n" + escape.Replace(strings.Join(noticeLines(n), "\n"))
	return postNotice(ctx, s.http, s.url, map[string]string{"text": text})
}

// maxRedirects bounds how many redirects are followed.
const maxRedirects = 5

// postNotice posts a body as JSON to a receiver's URL and follows redirects. Errors never
// contain the URL, which may be a secret.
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
		reply, err := postOnce(ctx, c, address, text) //nolint:bodyclose // it is closed there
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

// postOnce posts once and returns the answer with its body closed.
func postOnce(ctx context.Context, c *http.Client, address string, text []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(text))
	if err != nil {
		return nil, errors.New("the URL is invalid")
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "cohort")
	reply, err := c.Do(r)
	if err != nil {
		if call, ok := errors.AsType[*url.Error](err); ok {
			err = call.Err
		}
		return nil, err
	}
	_ = reply.Body.Close() // only its status and headers are of use
	return reply, nil
}

// redirectTarget returns the address at which the same POST is to be repeated. After a 302 or
// 303 that would be wrong: they lead to a page to read, often a login page, which would answer
// 200 to anything. A notice is never redirected from https to http.
func redirectTarget(reply *http.Response) (string, error) {
	from := reply.Request.URL
	to, err := reply.Location()
	if err != nil || reply.StatusCode/100 != 3 {
		return "", fmt.Errorf("the receiver responded with status %d", reply.StatusCode)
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
	// The error leaves out the path, which may contain the same secret as the receiver's URL.
	return "", fmt.Errorf("the receiver responded with status %d and a redirect to %s://%s, which was not followed: update the receiver's address", reply.StatusCode, to.Scheme, to.Host)
}
