package notify

import (
	"errors"
	"slices"

	"github.com/wneessen/go-mail/smtp"
)

// encryptedLogin logs in over a connection that has TLS from the start. The mail library does
// not know that a connection that it did not dial itself is encrypted, and would therefore not
// use PLAIN or LOGIN, the only mechanisms of many servers.
type encryptedLogin struct {
	smtp.Auth // the mechanism chosen by Start

	user, password, host string
}

// Start chooses the first mechanism that the server offers. Those that do not send the password
// come first.
func (l *encryptedLogin) Start(server *smtp.ServerInfo) (mechanism string, first []byte, err error) {
	for _, m := range []struct {
		name string
		auth smtp.Auth
	}{
		{"SCRAM-SHA-256", smtp.ScramSHA256Auth(l.user, l.password)},
		{"SCRAM-SHA-1", smtp.ScramSHA1Auth(l.user, l.password)},
		{"CRAM-MD5", smtp.CRAMMD5Auth(l.user, l.password)},
		{"PLAIN", smtp.PlainAuth("", l.user, l.password, l.host, false)},
		{"LOGIN", smtp.LoginAuth(l.user, l.password, l.host, false)},
	} {
		if slices.Contains(server.Auth, m.name) {
			l.Auth = m.auth
			return l.Auth.Start(server)
		}
	}
	return "", nil, errors.New("the mail server offers none of the supported authentication methods: PLAIN, LOGIN, CRAM-MD5 or SCRAM")
}
