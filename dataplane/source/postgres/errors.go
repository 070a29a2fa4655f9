package postgres

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
)

// The library's errors contain the host, the user and the database, and may contain a row. They are therefore never
// wrapped or quoted. The server's own message is quoted only if it is about the statement, or comes from a pooler.

// connectError returns the error for a failed connection. It is an *InputError only if retrying will not help.
func (p *Source) connectError(ctx context.Context, err error) error {
	var server *pgconn.PgError
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &server):
		return p.loginError(server)
	}
	return fmt.Errorf("%s: the server cannot be reached: %s", p.urlName(), pgReason(err))
}

// loginError returns the error for a login that the server has refused.
func (p *Source) loginError(e *pgconn.PgError) error {
	text := pgTransientErrors()[e.Code]
	class := pgClass(e)
	if text != "" {
		return fmt.Errorf("%s: %s (SQLSTATE %s)", p.urlName(), text, e.Code)
	}
	switch {
	case e.Code == pgProtocolViolation:
		return p.poolerError(e)
	case e.Code == "28P01":
		text = "the password is wrong"
	case class == "28":
		text = "the login is refused"
	case e.Code == "3D000":
		text = "there is no such database"
	case e.Code == "42501":
		text = "the user may not connect to the database"
	case class == "42", class == "22":
		text = "the server rejects a parameter in the URL"
	default:
		return fmt.Errorf("%s: the server refuses the connection (SQLSTATE %s)", p.urlName(), e.Code)
	}
	return &dataplane.InputError{File: p.urlName(), Text: fmt.Sprintf("%s (SQLSTATE %s)", text, e.Code)}
}

// pgClass returns the class of an error: the first two characters of its SQLSTATE.
func pgClass(e *pgconn.PgError) string { return e.Code[:min(2, len(e.Code))] }

// pgReason says why a connection failed, without its address.
func pgReason(err error) string {
	var dns *net.DNSError
	var timeout net.Error
	var cert *tls.CertificateVerificationError
	var host x509.HostnameError
	var record tls.RecordHeaderError
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "the connection was closed"
	case errors.Is(err, syscall.ENOENT), errors.Is(err, syscall.EACCES):
		return "the socket does not exist, or this worker may not use it"
	case errors.As(err, &dns):
		return "its host name is not known"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return "no response in time"
	case errors.As(err, &cert), errors.As(err, &host), errors.As(err, &record):
		return "its TLS certificate does not satisfy sslmode"
	}
	return "no connection could be made with the configured sslmode"
}

// queryError returns the error for a failed statement.
func (p *Source) queryError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var server *pgconn.PgError
	if !errors.As(err, &server) {
		return fmt.Errorf("%s: the connection was lost%s", p.urlName(), p.standbyAdvice(""))
	}
	if text := pgTransientErrors()[server.Code]; text != "" {
		return fmt.Errorf("%s: %s (SQLSTATE %s)%s", p.urlName(), text, server.Code, p.standbyAdvice(server.Code))
	}
	return statementFailure{p.statementError(server)}
}

// statementFailure wraps the error for a statement that the server has refused or could not complete.
type statementFailure struct{ error }

func (e statementFailure) Unwrap() error { return e.error }

// standbyAdvice returns advice to append to an error that a conflict with recovery may have caused, or "". code is the SQLSTATE.
// It is empty for a lost connection, because a standby that ends a session cannot always say why.
func (p *Source) standbyAdvice(code string) string {
	const remedy = "set hot_standby_feedback = on or raise max_standby_streaming_delay on the standby, or read from the primary"
	switch {
	case code == "40001":
		return ": " + remedy
	case p.wasStandby && (code == "" || code == "40P01"):
		return "; if the standby logs a conflict with recovery, " + remedy
	}
	return ""
}

// statementError converts a server error. The result is an *InputError if the statement itself is wrong, so that a
// retry would fail too.
func (p *Source) statementError(e *pgconn.PgError) error {
	text := ""
	class := pgClass(e)
	switch {
	case e.Code == pgProtocolViolation:
		return p.poolerError(e)
	case e.Routine == pgRowSecurityRoutine:
		return p.newRowSecurityError(e)
	case e.Code == "42501":
		return deniedError{&dataplane.InputError{File: p.name(), Text: "the user may not read it (SQLSTATE 42501)"}}
	case e.Code == "25006":
		text = "the query tries to write, but only reading is allowed"
	case e.Code == "42883":
		text = "a type does not support a required function or ordering: " + e.Message
	case slices.Contains([]string{"42", "3F", "0A"}, class):
		text = "the statement is invalid: " + e.Message
	case class == "21", class == "22", class == "2F":
		text = "the query fails on its data" // the message is omitted, because it may contain the data
	default:
		return fmt.Errorf("%s: the server reported an error (SQLSTATE %s)", p.urlName(), e.Code)
	}
	return &dataplane.InputError{File: p.name(), Text: fmt.Sprintf("%s (SQLSTATE %s)", text, e.Code)}
}

// pgTransientErrors returns messages for the SQLSTATEs of transient errors, which are worth retrying.
func pgTransientErrors() map[string]string {
	return map[string]string{
		"57P01": "the server is shutting down", "57P02": "the server has crashed", "57P03": "the server is starting up or shutting down",
		"57P04": "the database was dropped", "57P05": "the session was idle for too long",
		"57014": "a statement was cancelled by a timeout or by a user",
		"55P03": "another session holds a lock on the table",
		"40001": "the standby had to cancel the statement", "40P01": "a deadlock occurred",
		"53300": "the server has too many connections", "53100": "the server's disk is full", "53200": "the server is out of memory",
		"25P03": "the transaction was idle for too long", "25P04": "the transaction took too long",
	}
}
