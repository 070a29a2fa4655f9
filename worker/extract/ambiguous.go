package extract

import (
	"context"

	"cohort/dataplane/table"
)

// refuseAmbiguous returns an error if the job file does not determine what the rows mean.
func refuseAmbiguous(ctx context.Context, c *config, p plausibility, o outcome, found table.Findings) error {
	rows := o.rows
	var attempts *table.Reader
	if rows.history != nil {
		attempts = rows.reader
	}
	if hasReadAllForFilters(c, rows) {
		if err := p.refuseCaseVariants(c.name(), rows.mapped(), attempts); err != nil {
			return err
		}
	}
	if err := p.refusePoints(c.name(), rows.mapped(), found); err != nil || c.source.Kind != "" {
		return err
	}
	upload := mergedUpload{read: rows.reader, found: o.dataset.found, students: o.dataset.students, isValidated: true}
	return p.refuseMergedTries(ctx, upload)
}
