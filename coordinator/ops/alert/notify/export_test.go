package notify

import (
	"context"
	"crypto/tls"

	"cohort/coordinator/jobfile"

	"github.com/wneessen/go-mail"
)

// SendEncrypted sends a mail as to port 465, which tests may not listen on.
func SendEncrypted(ctx context.Context, r jobfile.AlertReceiver, config *tls.Config) error {
	m := mail.NewMsg()
	if err := m.From(r.From); err != nil {
		return err
	}
	if err := m.To(r.To...); err != nil {
		return err
	}
	m.SetBodyString(mail.TypeTextPlain, "hello")
	return (&email{r}).deliver(m, &connection{ctx: ctx, implicitTLS: true, tls: config})
}
