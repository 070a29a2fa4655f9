package postgres

import (
	"context"
	"encoding/json"
	"errors"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// Resumes implements source.Resumer. Planning verifies the table's identity and a checksum of the rows that were read.
func (p *Source) Resumes(ctx context.Context, _ settings.Source, last json.RawMessage) (bool, error) {
	_, _, err := p.Plan(ctx, last)
	if _, differs := errors.AsType[*dataplane.InputError](err); differs {
		return false, nil
	}
	return err == nil, err
}
