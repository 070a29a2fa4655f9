package postgres

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// pgProtocolViolation is the SQLSTATE that PgBouncer gives all of its own errors, so only the message tells them apart.
const pgProtocolViolation = "08P01"

// poolerError returns an error that quotes a pooler's message. It is an *InputError if the URL is wrong.
func (p *Source) poolerError(e *pgconn.PgError) error {
	text := fmt.Sprintf("the server reports %q (SQLSTATE %s)", p.redactURL(e.Message), e.Code)
	advice := ""
	switch {
	case strings.HasPrefix(e.Message, "no such database"):
		advice = "check the database in the URL, and the section [databases] of PgBouncer"
	case strings.HasPrefix(e.Message, "no such user"), strings.HasSuffix(e.Message, "authentication failed"):
		advice = "check the user and the password in the URL"
	default:
		return fmt.Errorf("%s: %s", p.urlName(), text)
	}
	return &dataplane.InputError{File: p.urlName(), Text: text + ": " + advice}
}

// redactURL replaces the parts of the URL in a server's message with placeholders, because the URL is a secret.
func (p *Source) redactURL(message string) string {
	c := p.config
	if c.Password != "" {
		message = strings.ReplaceAll(message, c.Password, "PASSWORD")
	}
	for _, part := range [][2]string{{c.Host, "HOST"}, {c.Database, "DATABASE"}, {c.User, "USER"}} {
		word, err := regexp.Compile(`(^|\W)` + regexp.QuoteMeta(part[0]) + `($|\W)`)
		if err == nil && part[0] != "" { // a name that is not UTF-8 does not compile
			message = word.ReplaceAllString(message, "${1}"+part[1]+"${2}")
		}
	}
	return value.OneLine(message)
}
