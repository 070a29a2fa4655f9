package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// failureKind determines what a queue does after a failed attempt.
type failureKind int

const (
	outage   failureKind = iota // the receiver is unavailable: all its notices wait, and keep their order
	deferred                    // this notice failed: it is retried, and other notices do not wait for it
	refused                     // this notice will never be accepted: it is not retried
)

// sendError is a failed attempt of a known kind. Any other error counts as an outage.
type sendError struct {
	text       string
	kind       failureKind
	retryAfter time.Duration // the pause that the receiver requested; 0 if none
}

func (e *sendError) Error() string { return e.text }

// classifyError returns err as a sendError.
func classifyError(err error) *sendError {
	if known, ok := errors.AsType[*sendError](err); ok {
		return known
	}
	return &sendError{text: err.Error(), kind: outage}
}

// errNotTried is the result of a recipient whose email was not sent, because the connection ended at another recipient.
var errNotTried = errors.New("the connection ended before the email was sent")

// recipientsError holds the errors of single recipients by address. All other recipients have received the email.
type recipientsError map[string]error

func (e recipientsError) Error() string {
	var texts []string
	for _, address := range slices.Sorted(maps.Keys(e)) {
		texts = append(texts, e[address].Error())
	}
	return strings.Join(texts, "; ")
}

// describeNetworkError says why a request got no valid response. It never uses the error's own text, which may quote the
// response, a redirect's target or the host name. Each of them can contain the secret of a webhook.
func describeNetworkError(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return "the connection failed: " + errno.Error()
	}
	switch {
	case hasType[*net.DNSError](err):
		return "the host name could not be resolved"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "the server did not respond before the timeout"
	case hasType[x509.UnknownAuthorityError](err):
		return "the server's TLS certificate is signed by an unknown authority"
	case hasType[*tls.CertificateVerificationError](err):
		return "the server's TLS certificate has expired, or is not valid for its host name"
	case hasType[tls.RecordHeaderError](err), errors.Is(err, http.ErrSchemeMismatch):
		return "the server does not use TLS"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the server closed the connection"
	}
	return "the server or a proxy sent no valid response: check the receiver's address"
}

func hasType[E error](err error) bool {
	var target E
	return errors.As(err, &target)
}
