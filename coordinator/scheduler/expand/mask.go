package expand

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

var errNoMaskKey = errors.New("the job has no mask key, and anyone could match its pseudonyms to known student IDs: " +
	`give all nodes a secret in MASK_KEY, and add 'mask: {key: "env:MASK_KEY"}' to the coordinators' configuration or to the job ` +
	`file (for an import: --mask-key env:MASK_KEY). For simulated students, set "mask.key: public" (cohort docs operations)`)

// chooseMask returns the mask section of a new job. The section stays empty if the job gets the public key without naming it, so
// that the job has a warning.
func chooseMask(spec jobfile.Spec, run Run) (jobfile.MaskSpec, error) {
	switch {
	case run.State == nil:
		return spec.Mask, nil
	case spec.InheritsMask():
		return findModelMask(spec, run.State)
	case spec.LacksMaskKey():
		key, err := findDefaultKey(&spec, run)
		return jobfile.MaskSpec{Key: secretReference(key)}, err
	}
	return spec.Mask, nil
}

// findDefaultKey returns the reference for a job that names no key. A job keeps its key, because stored answers cannot move to
// another key. A cluster without a key accepts new jobs if it has used only the public key.
func findDefaultKey(spec *jobfile.Spec, run Run) (string, error) {
	if study, ok := run.State.Job(nil, run.Extends); ok {
		if extended, _, err := ParseStored(study); err == nil {
			return extended.Mask.Key, nil
		}
	}
	earlier, hasRun := run.State.EarlierMaskKey(spec)
	switch {
	case hasRun:
		return earlier, nil
	case run.ScheduleMask != "" && hasFailed(run.State, spec.Name): // the reference has never worked, and may have been corrected
		return cmp.Or(run.MaskReference, run.ScheduleMask), nil
	case run.ScheduleMask != "":
		return run.ScheduleMask, nil
	case run.MaskReference == "" && run.NeedsMaskKey && !hasOnlyPublicDatasets(run.State):
		return "", errNoMaskKey
	}
	return run.MaskReference, nil
}

// hasFailed reports whether the newest job with a name has failed.
func hasFailed(v *state.View, name string) bool {
	jobs := v.JobsNamed(nil, name, 1)
	return len(jobs) > 0 && jobs[0].Status == wire.Failed
}

// hasOnlyPublicDatasets reports whether the cluster has datasets, and all of them have the public key. Benchmarks do not count.
func hasOnlyPublicDatasets(v *state.View) bool {
	public := mask.New([]byte(mask.DefaultKey)).Fingerprint()
	found := false
	for _, d := range v.Datasets(nil) {
		if strings.HasSuffix(d.Name, wire.BenchmarkSuffix) {
			continue
		}
		if d.Mask != public {
			return false
		}
		found = true
	}
	return found
}

// secretReference returns a value of mask.key, or "" if the value selects the public key.
func secretReference(key string) string {
	if key == mask.Public {
		return ""
	}
	return key
}

// ScheduleMask returns wire.Schedule.MaskKey for a schedule of the submitted file. A schedule keeps its file as it was submitted,
// so that clients and the cluster recognize an unchanged file.
func (s Submission) ScheduleMask() string {
	submitted := s.Spec
	submitted.Mask = s.writtenMask
	if !submitted.LacksMaskKey() {
		return ""
	}
	return s.Spec.Mask.Key
}

// MaskWarning returns a warning if the job gets the public key without naming it, and otherwise "".
func (s Submission) MaskWarning() string {
	switch {
	case !s.Spec.LacksMaskKey() || s.writtenMask.Key != "":
		return ""
	case s.Spec.Kind == "import":
		return jobfile.PublicMaskWarning + `. For "cohort data import", pass --mask-key env:MASK_KEY`
	}
	return jobfile.PublicMaskWarning
}

// findModelMask returns the mask section of the job that created a scoring job's model version, so that the scores can be joined to
// that job's data.
func findModelMask(spec jobfile.Spec, v *state.View) (jobfile.MaskSpec, error) {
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
