package expand

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
)

// chooseMask returns the mask section of a new job. A scoring job that names no key takes the key of the job that created
// its model version, so that the scores can be joined to that job's data. v may be nil.
func chooseMask(spec jobfile.Spec, v *state.View) (jobfile.MaskSpec, error) {
	if v == nil || !spec.InheritsMask() {
		return spec.Mask, nil
	}
	if spec.Data.Events == erasedUpload {
		return findCleanedMask(spec, v), nil
	}
	version, ok := v.ScoredVersion(ScoreSettings(spec))
	if !ok || !version.HasWeights() {
		return spec.Mask, nil // the submission or the score stage reports this
	}
	job, ok := v.Job(nil, version.Job)
	if !ok {
		return spec.Mask, fmt.Errorf("the mask key of %s@%d is unknown, because job %s no longer exists: set mask.key",
			version.Model, version.Version, version.Job)
	}
	trained, _, err := ParseStored(job)
	if err != nil {
		return spec.Mask, fmt.Errorf("the mask key of %s@%d is unknown, so set mask.key: %w", version.Model, version.Version, err)
	}
	return trained.Mask, nil
}

// findCleanedMask returns the mask section of the newest run that read the job's erased upload. The cleaned dataset that
// replaces the upload cannot be masked again.
func findCleanedMask(spec jobfile.Spec, v *state.View) jobfile.MaskSpec {
	for _, j := range v.JobsNamed(nil, spec.Name, 0) {
		if earlier, erased, err := ParseStored(j); err == nil && erased {
			return earlier.Mask
		}
	}
	return spec.Mask
}
