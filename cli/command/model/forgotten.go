package model

import "cohort/coordinator/wire"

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
