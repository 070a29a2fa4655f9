package notify_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/ops/alert/notify"
)

// mailbox is a minimal SMTP server. It replies to AUTH with a configurable response.
type mailbox struct {
	addr   string
	offers string // authentication mechanisms that the server offers
	mails  chan string

	mu       sync.Mutex        // guards the fields below
	refusals map[string]string // replies by recipient, or by "." for the end of an email
	received map[string]int    // number of emails by recipient
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func newMailbox(t *testing.T, l net.Listener, offers, auth string) *mailbox {
	t.Helper()
	m := &mailbox{addr: l.Addr().String(), offers: offers, mails: make(chan string, 10), received: map[string]int{}}
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			m.talk(c, auth)
		}
	})
	t.Cleanup(func() { _ = l.Close(); wg.Wait() })
	return m
}

func (m *mailbox) refuse(replies map[string]string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refusals = replies
}

func (m *mailbox) replyTo(recipient string) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return cmp.Or(m.refusals[recipient], "250 ok")
}

// store counts an email for each of the recipients, and returns the counts.
func (m *mailbox) store(recipients ...string) map[string]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, recipient := range recipients {
		m.received[recipient]++
	}
	return maps.Clone(m.received)
}

func (m *mailbox) talk(c net.Conn, auth string) {
	defer c.Close() //nolint:errcheck // test server
	r := bufio.NewReader(c)
	var accepted []string
	fmt.Fprint(c, "220 test\r\n")
	for {
		line, err := r.ReadString('\n')
		if err != nil {
			return
		}
		switch word := strings.ToUpper(line[:min(4, len(line))]); word {
		case "EHLO":
			fmt.Fprint(c, "250-test\r\n250-AUTH "+m.offers+"\r\n250 8BITMIME\r\n")
		case "AUTH":
			fmt.Fprint(c, auth+"\r\n")
		case "RCPT":
			recipient := strings.Trim(strings.TrimPrefix(line, "RCPT TO:"), "<>\r\n")
			reply := m.replyTo(recipient)
			fmt.Fprint(c, reply+"\r\n")
			switch reply[:3] {
			case "250":
				accepted = append(accepted, recipient)
			case "421":
				return
			}
		case "DATA":
			fmt.Fprint(c, "354 go on\r\n")
			var text strings.Builder
			for line != ".\r\n" {
				if line, err = r.ReadString('\n'); err != nil {
					return
				}
				text.WriteString(line)
			}
			reply := m.replyTo(".")
			if reply == "250 ok" {
				m.store(accepted...)
				m.mails <- text.String()
			}
			fmt.Fprint(c, reply+"\r\n")
		case "QUIT":
			fmt.Fprint(c, "221 bye\r\n")
			return
		default:
			fmt.Fprint(c, "250 ok\r\n")
		}
	}
}

func TestEmail_DeliversNotice(t *testing.T) {
	m := newMailbox(t, listen(t), "PLAIN", "")
	err := send(t, jobfile.AlertReceiver{
		Name: "mail", Kind: "email", Server: m.addr, From: "cohort@example.org", To: []string{"a@example.org", "b@example.org"}, NoTLS: true,
	}, notice(alert.Fired))
	if err != nil {
		t.Fatal(err)
	}
	got := <-m.mails
	for _, part := range []string{
		"Subject: cohort: [firing] worker-lost (3)\r\n", "From: <cohort@example.org>\r\n", "<a@example.org>, <b@example.org>\r\n",
		"worker w<1> is lost & gone. Start it again\r\n", "since 2023-11-14 22:13:20 UTC\r\n", `"cohort alert ack al-1"`,
	} {
		if !strings.Contains(got, part) {
			t.Errorf("no %q in\n%s", part, got)
		}
	}
}

func TestEmail_RequiresTLSAndHidesPassword(t *testing.T) {
	m := newMailbox(t, listen(t), "PLAIN", "535 hunter2 is wrong")
	r := jobfile.AlertReceiver{Name: "mail", Kind: "email", Server: m.addr, From: "c@example.org", To: []string{"a@example.org"}}
	if err := send(t, r, notice(alert.Fired)); err == nil || !strings.Contains(err.Error(), "STARTTLS") {
		t.Errorf("without encryption: %v", err)
	}
	t.Setenv("MAIL_PASSWORD", "hunter2")
	r.User, r.Secret, r.NoTLS = "joe", "env:MAIL_PASSWORD", true // the library sends PLAIN without TLS only to loopback addresses
	if err := send(t, r, notice(alert.Fired)); err == nil || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "\n") {
		t.Errorf("a wrong password: %v", err)
	}
	if len(m.mails) != 0 {
		t.Error("a mail was sent")
	}
}

func TestEmail_TimesOutOnUnresponsiveServer(t *testing.T) {
	const limit = time.Second // shorter than the mail library's own timeout
	r := jobfile.AlertReceiver{Name: "mail", Kind: "email", Server: "127.0.0.1:25", From: "c@example.org", To: []string{"a@example.org"}, NoTLS: true}
	for name, responses := range map[string][]string{
		"before the greeting": nil,
		"after the greeting":  {"220 ready"},
		"after EHLO":          {"220 ready", "250 hello"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe() // the mail goes here, not to r.Server
				go respondThenIgnore(server, responses)
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				start := time.Now()
				err := notify.SendOver(ctx, r, client)
				if took := time.Since(start); err == nil || took != limit {
					t.Errorf("got %v after %v, want an error after %v", err, took, limit)
				}
			})
		})
	}
}

// respondThenIgnore sends each of the responses, and reads one command after each. It then stays silent until the
// client closes conn.
func respondThenIgnore(conn net.Conn, responses []string) {
	commands := bufio.NewReader(conn)
	for _, response := range responses {
		_, _ = io.WriteString(conn, response+"\r\n") // a broken connection shows up as an error in the client
		_, _ = commands.ReadString('\n')
	}
	_, _ = io.Copy(io.Discard, commands)
}

func TestEmail_UsesAuthMechanismThatServerOffers(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	defer certified.Close()
	roots := x509.NewCertPool()
	roots.AddCert(certified.Certificate())
	t.Setenv("MAIL_PASSWORD", "hunter2")
	for _, offers := range []string{"PLAIN", "LOGIN", "XOAUTH2 LOGIN PLAIN"} {
		m := newMailbox(t, tls.NewListener(listen(t), &tls.Config{Certificates: certified.TLS.Certificates}), offers, "235 welcome")
		r := jobfile.AlertReceiver{Server: m.addr, From: "c@example.org", To: []string{"a@example.org"}, User: "joe", Secret: "env:MAIL_PASSWORD"}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := notify.SendEncrypted(ctx, r, &tls.Config{RootCAs: roots}); err != nil || len(m.mails) != 1 {
			t.Errorf("a server that offers %s has %d mails: %v", offers, len(m.mails), err)
		}
	}
}
