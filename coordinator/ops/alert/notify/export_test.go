package notify

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/wneessen/go-mail"

	"cohort/coordinator/jobfile"
)

// SendEncrypted sends an email with implicit TLS. Production code does that only on port 465, where tests cannot
// listen.
func SendEncrypted(ctx context.Context, r jobfile.AlertReceiver, config *tls.Config) error {
	return sendHello(r, &connection{ctx: ctx, implicitTLS: true, tls: config})
}

// SendOver sends a mail over an open connection.
func SendOver(ctx context.Context, r jobfile.AlertReceiver, conn net.Conn) error {
	return sendHello(r, &connection{ctx: ctx, dialer: func(context.Context, string, string) (net.Conn, error) { return conn, nil }})
}

func sendHello(r jobfile.AlertReceiver, conn *connection) error {
	m := mail.NewMsg()
	if err := m.From(r.From); err != nil {
		return err
	}
	if err := m.To(r.To...); err != nil {
		return err
	}
	m.SetBodyString(mail.TypeTextPlain, "hello")
	return (&email{r}).deliver(m, r.To, conn)
}

// ParseRetryAfter exposes parseRetryAfter.
func ParseRetryAfter(header http.Header, now time.Time) time.Duration {
	return parseRetryAfter(header, now)
}

// SanitizeText exposes sanitizeText.
func SanitizeText(text string) string { return sanitizeText(text) }

// DescribeMailError exposes the text that an email receiver reports for an error.
func DescribeMailError(r jobfile.AlertReceiver, err error) string {
	return (&email{r}).describeError(err)
}

// Queue is a receiver's queue without a goroutine.
type Queue struct{ *Notifier }

// NewQueue returns the queue of one receiver.
func NewQueue(to Named) Queue {
	return Queue{&Notifier{queues: []*queue{newQueue(to, slog.New(slog.DiscardHandler))}}}
}

// Drain sends the notices that are ready after the given time has passed. It defers a failed notice by a minute,
// and returns at an outage, so that no backoff ends meanwhile on a slow machine.
func (q Queue) Drain(ctx context.Context, passed time.Duration) {
	b := q.queues[0]
	b.outage.until = b.outage.until.Add(-passed)
	for key, retry := range b.retries {
		retry.until = retry.until.Add(-passed)
		b.retries[key] = retry
	}
	for n, ok := b.next(); ok; n, ok = b.next() {
		b.deliver(ctx, n)
		for key, retry := range b.retries {
			retry.until = time.Now().Add(time.Minute)
			b.retries[key] = retry
		}
		if b.outage.pause > 0 {
			return
		}
	}
}
