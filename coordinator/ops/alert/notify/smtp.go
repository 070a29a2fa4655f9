package notify

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/textproto"
	"regexp"
	"strings"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// SMTP reply codes that say nothing about the recipient or the email.
const (
	smtpClosing      = 421
	smtpAuthRequired = 530
)

// transmit runs one mail transaction. The recipients that the server accepts get the email, even if it refuses other
// recipients (RFC 5321, section 3.3). The mail library would abort the transaction instead.
func (e *email) transmit(session *smtp.Client, m *mail.Msg, recipients []string) error {
	sender, err := m.GetSender(false)
	if err != nil {
		return fmt.Errorf("address: %w", err)
	}
	if err := session.Mail(sender); err != nil {
		return errors.New("the sender was not accepted: " + e.describeError(err))
	}
	failed := recipientsError{}
	for _, address := range recipients {
		err := session.Rcpt((&netmail.Address{Address: address}).String())
		if err == nil {
			continue
		}
		failed[address] = e.recipientError(address, err)
		if code := replyCode(err); code == 0 || code == smtpClosing {
			return failed.withRest(recipients, errNotTried)
		}
	}
	if len(failed) == len(recipients) {
		return failed
	}
	err = withoutReplyText(writeMessage(session, m))
	switch {
	case err == nil && len(failed) == 0:
		return nil
	case err == nil:
		return failed
	case len(failed) == 0:
		return e.replyError("the email", err)
	}
	return failed.withRest(recipients, e.replyError("the email", err))
}

// withRest sets the error of the recipients that have no error yet.
func (e recipientsError) withRest(recipients []string, err error) recipientsError {
	for _, address := range recipients {
		if e[address] == nil {
			e[address] = err
		}
	}
	return e
}

func writeMessage(session *smtp.Client, m *mail.Msg) error {
	body, err := session.Data()
	if err != nil {
		return fmt.Errorf("start the email: %w", err)
	}
	if _, err := m.WriteTo(body); err != nil {
		return fmt.Errorf("write the email: %w", err)
	}
	return body.Close()
}

// enhancedCode matches an enhanced status code (RFC 3463) at the start of a reply's text.
var enhancedCode = regexp.MustCompile(`^\d\.\d{1,3}\.\d{1,3}`)

// withoutReplyText reduces an SMTP reply to its codes. A content filter may quote the email, which can name a student.
func withoutReplyText(err error) error {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return &textproto.Error{Code: reply.Code, Msg: enhancedCode.FindString(reply.Msg)}
	}
	return err
}

// replyCode returns the code of the SMTP reply that caused err, or 0 if there was no reply.
func replyCode(err error) int {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code
	}
	return 0
}

// recipientError returns the error for a recipient that the server did not accept. A refusal by policy (RFC 3463, class
// 5.7), such as a denied relay, is retried, because it ends when the server or the credentials are corrected.
func (e *email) recipientError(address string, err error) error {
	failure := e.replyError(address, err)
	reply, isReply := errors.AsType[*textproto.Error](err)
	if isReply && policyRefusal.MatchString(reply.Msg) {
		failure.kind = deferred
	}
	return failure
}

// policyRefusal matches the text of a refusal by policy. Exim sends no enhanced status code.
var policyRefusal = regexp.MustCompile(`(?i)^(5\.7\.|relay)`)

// replyError returns the error for a recipient or an email that the server did not accept.
func (e *email) replyError(subject string, err error) *sendError {
	kind := deferred
	if code := replyCode(err); code/100 == 5 && code != smtpAuthRequired {
		kind = refused
	}
	return &sendError{text: subject + " was not accepted: " + e.describeError(err), kind: kind}
}

// describeError returns an error's text without the password, which a server may quote as it was sent, in base64.
func (e *email) describeError(err error) string {
	if hasType[*net.OpError](err) {
		return describeNetworkError(err)
	}
	text := err.Error()
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		text = fmt.Sprintf("the mail server replied %d %s", reply.Code, reply.Msg)
	}
	if e.Secret == "" {
		return text
	}
	password, err := resolveSecret(e.Secret)
	if err != nil {
		return err.Error() // the text cannot be redacted
	}
	encode := base64.RawStdEncoding.EncodeToString
	for _, form := range []string{encode([]byte("\x00" + e.User + "\x00" + password)), encode([]byte(password)), password} {
		text = strings.ReplaceAll(text, form, "***")
	}
	return text
}
