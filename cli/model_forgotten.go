package cli

import (
	"fmt"
	"time"

	"cohort/coordinator/wire"
)

// checkWeights returns an error for a version whose weights were deleted, and for an external one.
func checkWeights(v *wire.ModelVersion) error {
	if v.External != nil {
		return v.RefuseExternal()
	}
	if v.HasWeights() {
		return nil
	}
	return &exitError{code: exitConflict, text: fmt.Sprintf("%s is forgotten: %s", refOf(v), describeForgotten(v))}
}

// describeForgotten says what became of a version that has learned from forgotten students; empty for any other.
func describeForgotten(v *wire.ModelVersion) string {
	since := ""
	if v.Remaining != nil {
		since = " since " + time.UnixMilli(v.Remaining.Since).UTC().Format(time.RFC3339)
	}
	switch {
	case !v.HasWeights():
		return "it was trained on students who have been erased" + since + ", and its weights were deleted"
	case v.Remaining == nil:
		return ""
	case v.Remaining.Job == "":
		return "it was trained on students who have been erased" + since + "; the model will be retrained without them"
	}
	return "it was trained on students who have been erased" + since + "; job " + v.Remaining.Job + " is retraining the model without them"
}

// describeStage returns a version's stage, and whether it is external or forgotten.
func describeStage(v *wire.ModelVersion) string {
	if v.External != nil {
		return string(v.Stage) + ", external"
	}
	if !v.HasWeights() {
		return string(v.Stage) + ", forgotten"
	}
	return string(v.Stage)
}
