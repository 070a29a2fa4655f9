package stage

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/source"
	"cohort/dataplane/table/schema"
)

// findHiddenRows sets x.hiddenRows.
func (x *extractor) findHiddenRows(ctx context.Context, src source.Source) error {
	hider, ok := src.(source.RowHider)
	if !ok {
		return nil
	}
	warning, err := hider.WarnOfHiddenRows(ctx)
	x.hiddenRows = warning
	return err
}

// reportHiddenRows adds the warning about hidden rows to the outcome of an extraction: its error, its reason to skip, or its result.
func (x *extractor) reportHiddenRows(r *wire.TaskResult, err *error) {
	switch {
	case x.hiddenRows == "":
	case *err != nil:
		*err = withNote(*err, x.hiddenRows)
	case r.Skip != "":
		r.Skip += "; " + x.hiddenRows
	default:
		*err = editResult(r, func(d *extractResult) { d.Warnings = append(d.Warnings, x.hiddenRows) })
	}
}

// withHiddenRowsOf adds a result's warning about hidden rows to the error that refuses the result.
func withHiddenRowsOf(r wire.TaskResult, refusal error) error {
	var result map[string]extractResult
	_ = json.Unmarshal(r.Result, &result) // the refusal matters more than the warning
	for _, warning := range result["dataset"].Warnings {
		if strings.HasPrefix(warning, source.HiddenRowsNotice) {
			return withNote(refusal, warning)
		}
	}
	return refusal
}

// withNote appends a note to an *InputError. It returns other errors unchanged.
func withNote(err error, note string) error {
	fault, ok := errors.AsType[*dataplane.InputError](err)
	if !ok {
		return err
	}
	noted := *fault
	noted.Text = schema.EndSentence(fault.Text) + " Note that " + note
	return &noted
}
