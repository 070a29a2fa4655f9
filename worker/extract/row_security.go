package extract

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

// warnOfRowSecurity returns a warning if row-level security may keep rows of the source from the job, and otherwise "".
func warnOfRowSecurity(ctx context.Context, src source.Source) (string, error) {
	if hider, ok := src.(source.RowHider); ok {
		return hider.WarnOfHiddenRows(ctx)
	}
	return "", nil
}

// noteRowSecurity adds that warning to the outcome of an extraction: its error, its reason to skip, or its result.
func noteRowSecurity(warning string, r *wire.TaskResult, err *error) {
	switch {
	case warning == "":
	case *err != nil:
		*err = withNote(*err, warning)
	case r.Skip != "":
		r.Skip += "; " + warning
	default:
		*err = addWarnings(r, warning)
	}
}

// withRowSecurityOf adds a result's warning about row-level security to the error that refuses the result.
func withRowSecurityOf(r wire.TaskResult, refusal error) error {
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
