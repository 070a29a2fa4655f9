package postgres

import (
	"context"
	"encoding/json"
	"errors"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// Resumes implements source.Resumer. Planning verifies the table's identity and a checksum of the rows that were read.
func (p *Source) Resumes(ctx context.Context, old settings.Source, last json.RawMessage) (bool, error) {
	_, _, err := p.Plan(ctx, last)
	if errors.Is(err, ErrRowsChanged) {
		return old.Postgres.URL == p.spec.URL, nil // a table in another database may have the same name and OID
	}
	if _, differs := errors.AsType[*dataplane.InputError](err); differs {
		return false, nil
	}
	return err == nil, err
}
