package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
)

// email sends notices by SMTP. Unless the receiver sets NoTLS, the connection must be encrypted, either with STARTTLS
// or with implicit TLS on port 465.
type email struct{ jobfile.AlertReceiver }

func (e *email) Send(ctx context.Context, n alert.Notice) error {
	m := mail.NewMsg()
	var to []string
	for _, address := range e.To {
		to = append(to, sanitizeText(address))
	}
	if err := errors.Join(m.From(sanitizeText(e.From)), m.To(to...)); err != nil {
		return fmt.Errorf("address: %w", err)
	}
	m.Subject("cohort: " + noticeHeadline(n))
	m.SetDate()
	m.SetMessageIDWithValue(fmt.Sprintf("%s.%s.%d@cohort", n.Alert.ID, n.Kind, n.At))
	m.SetBodyString(mail.TypeTextPlain, strings.Join(noticeLines(n), "\r\n")+"\r\n")
	return e.deliver(m, n.Recipients, &connection{ctx: ctx, implicitTLS: strings.HasSuffix(e.Server, ":"+strconv.Itoa(mail.DefaultPortSSL))})
}

// deliver sends a message to the given addresses over a new connection.
func (e *email) deliver(m *mail.Msg, recipients []string, conn *connection) error {
	defer conn.close()
	c, err := e.client(conn)
	if err != nil {
		return err
	}
	session, err := c.DialToSMTPClientWithContext(conn.ctx)
	if err != nil {
		return errors.New(e.describeError(err))
	}
	defer session.Quit() //nolint:errcheck // the server has already accepted or refused the email
	return e.transmit(session, m, recipients)
}

// bareAddresses returns the distinct addresses of a validated list, without display names.
func bareAddresses(list []string) []string {
	var addresses []string
	for _, text := range list {
		parsed, err := netmail.ParseAddress(sanitizeText(text))
		if err == nil && !slices.Contains(addresses, parsed.Address) {
			addresses = append(addresses, parsed.Address)
		}
	}
	return addresses
}

// connection manages the network connection for one email. It works around two problems of the mail library. The
// library leaves the connection open after some errors, so the close method closes it. The library also ignores the
// context while it waits for a silent server, so dial arranges to interrupt the connection when ctx ends.
type connection struct {
	ctx         context.Context      //nolint:containedctx // the connection lives as long as one call
	implicitTLS bool                 // TLS from the start, without STARTTLS
	tls         *tls.Config          // used for implicitTLS; nil means the defaults
	dialer      mail.DialContextFunc // if nil, dial uses TCP, or TLS for implicitTLS
	conn        net.Conn
	stop        func() bool
}

func (l *connection) dial(ctx context.Context, network, addr string) (conn net.Conn, err error) {
	switch {
	case l.dialer != nil:
		conn, err = l.dialer(ctx, network, addr)
	case l.implicitTLS:
		conn, err = (&tls.Dialer{Config: l.tls}).DialContext(ctx, network, addr)
	default:
		conn, err = (&net.Dialer{}).DialContext(ctx, network, addr)
	}
	if err == nil {
		l.conn = conn
		l.stop = context.AfterFunc(l.ctx, func() { _ = conn.SetDeadline(time.Now()) }) //nolint:contextcheck // needs the context of the whole call, not the dial context
	}
	return conn, err
}

func (l *connection) close() {
	if l.conn != nil {
		l.stop()
		_ = l.conn.Close() // it may be closed already
	}
}

func (e *email) client(l *connection) (*mail.Client, error) {
	host, text, err := net.SplitHostPort(e.Server)
	if err != nil {
		return nil, fmt.Errorf("server: %w", err)
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		return nil, fmt.Errorf("server: %w", err)
	}
	policy := mail.TLSMandatory
	if e.NoTLS || l.implicitTLS {
		policy = mail.NoTLS
	}
	options := []mail.Option{mail.WithPort(port), mail.WithTLSPolicy(policy), mail.WithDialContextFunc(l.dial)}
	if e.User != "" {
		password, err := resolveSecret(e.Secret)
		if err != nil {
			return nil, err
		}
		if l.implicitTLS {
			options = append(options, mail.WithSMTPAuthCustom(&encryptedLogin{user: e.User, password: password, host: host}))
		} else {
			options = append(options, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(e.User), mail.WithPassword(password))
		}
	}
	c, err := mail.NewClient(host, options...)
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	return c, nil
}
