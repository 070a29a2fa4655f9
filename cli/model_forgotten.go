package cli

import (
	"fmt"
	"time"

	"cohort/coordinator/wire"
)

// checkWeights returns an error if a version is external or its weights were deleted.
func checkWeights(v *wire.ModelVersion) error {
	if v.External != nil {
		return v.RefuseExternal()
	}
	if v.HasWeights() {
		return nil
	}
	return &exitError{code: exitConflict, text: fmt.Sprintf("%s is forgotten: %s", refOf(v), describeForgotten(v))}
}

// describeForgotten describes the state of a version that was trained on erased students. It returns "" for other
// versions.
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
	case v.Remaining.Job == "" && v.Remaining.HasDeadline():
		return "it was trained on students who have been erased" + since + "; its weights will be deleted by " +
			formatDeadline(v.Remaining.Deadline)
	case v.Remaining.Job == "":
		return "it was trained on students who have been erased" + since + "; the model will be retrained without them"
	}
	return "it was trained on students who have been erased" + since + "; job " + v.Remaining.Job + " is retraining the model without them"
}

// describeStage returns a version's stage, with a suffix if the version is external or its weights were deleted.
func describeStage(v *wire.ModelVersion) string {
	if v.External != nil {
		return string(v.Stage) + ", external"
	}
	if !v.HasWeights() {
		return string(v.Stage) + ", forgotten"
	}
	return string(v.Stage)
}
