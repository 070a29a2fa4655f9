package postgres

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
)

func TestPoolerError_QuotesMessageWithoutURL(t *testing.T) {
	t.Parallel()
	p := secretServer()
	p.config = &pgconn.Config{Host: "db.example", Database: "data", User: "ann", Password: "s3cret"}
	for _, c := range []struct {
		message, want string
		isInput       bool
	}{
		{"no such database: data", `"no such database: DATABASE"`, true},
		{"SASL authentication failed", `"SASL authentication failed"`, true},
		{"query_wait_timeout", `"query_wait_timeout"`, false},
		{"cannot log in ann with xs3cretx at db.example", `"cannot log in USER with xPASSWORDx at HOST"`, false},
	} {
		server := &pgconn.PgError{Code: "08P01", Message: c.message}
		for _, got := range []error{p.connectError(t.Context(), server), p.queryError(t.Context(), server)} {
			if _, isInput := errors.AsType[*dataplane.InputError](got); isInput != c.isInput || !strings.Contains(got.Error(), c.want) {
				t.Errorf("got %q (input error: %t), want %s (%t)", got, isInput, c.want, c.isInput)
			}
		}
	}
}
