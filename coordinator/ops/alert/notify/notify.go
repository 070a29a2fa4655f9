// Package notify delivers incident notifications by webhook, Slack or email. Each receiver has its
// own queue, so an unavailable receiver does not delay the others.
package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/support/duration"
)

// Receiver sends notices. Send is called from a single goroutine, may block until ctx ends, and is retried after an
// error. Errors are logged, stored and shown to all users, so they must not contain secrets or the body of an HTTP
// response.
type Receiver interface {
	Send(ctx context.Context, n alert.Notice) error
}

// Named is a Receiver together with the name by which alert rules refer to it.
type Named struct {
	Receiver
	Name       string
	Recipients []string      // the distinct addresses of an email receiver, without display names
	Timeout    time.Duration // time limit for one Send; 0 means DefaultTimeout
}

// DefaultTimeout is the default timeout for one attempt to send a notice.
const DefaultTimeout = 10 * time.Second

// Open returns the receivers of a validated configuration. It resolves each secret once, so that missing secrets are
// reported at startup. An unavailable secret server is not an error, because a coordinator must be able to start
// without it. Secrets are resolved again for each notice, so they can be rotated.
func Open(specs []jobfile.AlertReceiver) ([]Named, error) {
	// Notices are rare, so each gets its own connection and none stays open.
	c := &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true},
		// After some redirects the client would repeat a POST as a GET without a body, so
		// postNotice follows redirects itself.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	var all []Named
	var faults []error
	for k, r := range specs {
		for key, text := range map[string]string{"url": r.URL, "password": r.Secret} {
			if _, err := resolveSecret(text); err != nil && !errors.Is(err, secret.ErrUnavailable) {
				faults = append(faults, fmt.Errorf("alerts.receivers[%d].%s: %w", k, key, err))
			}
		}
		timeout, err := duration.Parse(r.Timeout)
		if err != nil {
			timeout = DefaultTimeout
		}
		all = append(all, Named{Receiver: sanitizer{openReceiver(r, c)}, Name: r.Name, Recipients: bareAddresses(r.To), Timeout: timeout})
	}
	return all, errors.Join(faults...)
}

func openReceiver(r jobfile.AlertReceiver, c *http.Client) Receiver {
	switch r.Kind {
	case "slack":
		return &slack{url: r.URL, http: c}
	case "email":
		return &email{r}
	default:
		return &webhook{url: r.URL, receiver: sanitizeText(r.Name), http: c}
	}
}

// resolveSecret returns the secret that text refers to, or text itself if it is not a reference.
func resolveSecret(text string) (string, error) {
	if !secret.IsReference(text) {
		return text, nil
	}
	return secret.ResolvePassword(text, "coordinator")
}

// noticeHeadline returns a short summary of an incident, such as "[firing] worker-lost (3)".
func noticeHeadline(n alert.Notice) string {
	text := fmt.Sprintf("[%s] %s", n.Kind, n.Alert.Rule)
	if n.Alert.Count > 1 {
		text += fmt.Sprintf(" (%d)", n.Alert.Count)
	}
	return text
}

// noticeLines returns the body of a notice: what is wrong, since when, and what to do.
func noticeLines(n alert.Notice) []string {
	a := n.Alert
	if n.Kind == alert.Happened {
		return []string{a.Text, "", "at " + formatTime(a.Since)}
	}
	lines := []string{a.Text, "", "since " + formatTime(a.Since)}
	if n.Kind == alert.Resolved {
		lines = append(lines, "resolved at "+formatTime(a.Ended))
	} else if !n.Local {
		lines = append(lines, fmt.Sprintf("Acknowledge this alert with \"cohort alert ack %s\"", a.ID))
	}
	return lines
}

// formatTime formats Unix milliseconds.
func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05 UTC") }
