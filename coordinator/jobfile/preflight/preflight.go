// Package preflight has the rules that read a job's event log before the job is submitted. The CLI applies them to a local
// file, and the coordinator applies them to the upload of any other client.
package preflight

import (
	"context"
	"errors"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
)

// NoItemNote tells the user that a job does not read the default item column.
const NoItemNote = "data.columns.item is not set and the log has no default item column: the model reads skills only"

// Check returns an error if the first row of a log cannot be read with the given data section.
func Check(ctx context.Context, log decode.File, data jobfile.DataSpec) error {
	return table.Check(ctx, log, newMapper(data, mask.New(nil)), 1)
}

// LacksItemColumn reports whether an error of Check says that the log has no item column. The job reports all other errors.
func LacksItemColumn(err error) bool {
	input, ok := errors.AsType[*dataplane.InputError](err)
	return ok && schema.IsMissingItem(input)
}

func newMapper(data jobfile.DataSpec, masker *mask.Masker) *table.Mapper {
	m := table.NewMapper(data.Columns, masker, table.Bounds{})
	m.Encoding = data.Encoding
	m.Sequences = data.Layout == jobfile.Sequences
	return m
}
