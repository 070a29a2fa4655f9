// Package retrain decides when the models that were trained on an erased student are replaced, and when the student's
// certificate is due. Its decisions are pure functions of a state.View and the current time.
package retrain

import (
	"fmt"
	"path/filepath"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
)

// LearnedModel is a model with versions that were trained on an erased student's data.
type LearnedModel struct {
	Name      string
	Forgotten []*wire.ModelVersion // the versions that were trained on the student's data
	Current   *wire.ModelVersion   // the version in production, or nil
}

// LearnedModels returns the models that were trained on an erased student's data. missing describes the steps that
// remain before the erasure can be certified, and is empty if there are none.
func LearnedModels(v *state.View, student *wire.ForgottenStudent) (models []LearnedModel, missing []string) {
	if student.Erased == 0 {
		missing = append(missing, "files with the student's data are being replaced")
	}
	for _, m := range v.Models(nil) {
		learned := LearnedModel{Name: m.Name}
		for _, version := range v.Versions(nil, m.Name) {
			if !version.HasLearned(student) {
				continue
			}
			learned.Forgotten = append(learned.Forgotten, version)
			if why := whyWeightsRemain(v, version); why != "" {
				missing = append(missing, why)
			}
		}
		if len(learned.Forgotten) == 0 {
			continue
		}
		learned.Current, _ = v.Version(nil, m.Name, m.Production)
		current := learned.Current
		if current != nil && !current.HasLearned(student) && awaitsOtherErasures(student, current) {
			why := fmt.Sprintf("%s@%d is in production and is being retrained to erase other students", current.Model, current.Version)
			missing = append(missing, why)
		}
		models = append(models, learned)
	}
	return models, missing
}

// whyWeightsRemain explains why a version that was trained on an erased student's data still has its weights. It
// returns "" if the weights have been deleted. version.Remaining must not be nil.
func whyWeightsRemain(v *state.View, version *wire.ModelVersion) string {
	if !version.HasWeights() {
		return ""
	}
	if why := whyWeightsAreKept(v, version); why != "" {
		return why
	}
	ref := fmt.Sprintf("%s@%d", version.Model, version.Version)
	use := v.VersionInUse(version) // "is in production", "has replicas" or ""
	job, hasRetraining := v.Job(nil, version.Remaining.Job)
	switch {
	case use == "":
		return fmt.Sprintf("the weights of %s are about to be deleted", ref)
	case isRollingOut(v, version.Model) && (version.Stage == wire.Production || hasTraffic(v, version)):
		return fmt.Sprintf("%s %s until the rollout in progress has ended: see \"cohort deploy status %s\"", ref, use, version.Model)
	case version.Stage != wire.Production && hasTraffic(v, version):
		return fmt.Sprintf("%s is serving, although it is not in production: run \"cohort deploy start %s@production\"", ref, version.Model)
	case version.Stage != wire.Production:
		return fmt.Sprintf("%s %s: wait until the deployment stops them, or run \"cohort deploy stop %s\"", ref, use, ref)
	case version.Remaining.Dataset == wire.ErasedFile || v.IsWrittenOff(version.Manifest):
		return fmt.Sprintf("%s %s and cannot be retrained because its data or its manifest no longer exists: replace it with a new version", ref, use)
	case hasRetraining && !job.Status.Final():
		return fmt.Sprintf("%s %s until job %s has trained the next version", ref, use, job.ID)
	case hasRetraining && job.Status == wire.Done && wasRetrained(v, version):
		return fmt.Sprintf("%s %s, because the rollout of its retrained version was undone: repeat it with \"cohort job retry %s --from evaluate\"",
			ref, use, job.ID)
	case hasRetraining:
		return fmt.Sprintf("%s %s, and the version that job %s trained has not replaced it: find the cause with \"cohort job status %s\"",
			ref, use, job.ID, job.ID)
	case version.Remaining.HasDeadline():
		return fmt.Sprintf("%s %s, and will be retrained unless a run replaces it by %s", ref, use, describeCutoff(v, version))
	}
	return fmt.Sprintf("%s %s", ref, use)
}

func hasTraffic(v *state.View, version *wire.ModelVersion) bool {
	d, ok := v.Deployment(nil, version.Model)
	return ok && d.Share(version.Version) > 0
}

// DueErasures returns up to limit erased students whose certificates can be issued now.
func DueErasures(v *state.View, limit int) (due []*wire.ForgottenStudent) {
	blockers := findBlockers(v)
	for _, student := range v.ErasureSummary(nil).Uncertified {
		delays := func(b blocker) bool { return b.delays(student) }
		if student.Erased != 0 && !slices.ContainsFunc(blockers, delays) {
			due = append(due, student)
		}
		if len(due) == limit {
			break
		}
	}
	return due
}

// RemainingEvents is the name of the events file in the job file that an erasure certificate includes.
const RemainingEvents = "events.csv"

// baseNameOr returns the base name of an uploaded file, or the second argument if name is empty.
func baseNameOr(name, otherwise string) string {
	if name == "" {
		return otherwise
	}
	return filepath.Base(name)
}

// VerificationJobFile returns a job file that reproduces a version's weights from the events in the file RemainingEvents. The
// argument original is the job that trained the version, and m is the version's manifest.
func VerificationJobFile(original *wire.Job, m wire.ModelManifest) (string, error) {
	spec, _, err := expand.ParseStored(original)
	if err != nil {
		return "", err
	}

	verification := jobfile.DefaultSpec()
	verification.Name = m.Model
	verification.Kind = spec.Kind
	verification.Data = spec.Data.WithoutSkillNames()
	verification.Mask = spec.Mask
	verification.Split = spec.Split

	// Replace the uploads with local files.
	verification.Data.Events = RemainingEvents
	verification.Data.EventsName = ""
	verification.Data.Filter = nil // the filter may list student IDs, and the events file is already filtered
	if spec.Split.File != "" {
		verification.Split.File = baseNameOr(spec.Split.FileName, "folds.csv")
		verification.Split.FileName = ""
	}
	if verification.Data.Lookup.File != "" {
		verification.Data.Lookup.File = baseNameOr(spec.Data.Lookup.FileName, "lookup.csv")
		verification.Data.Lookup.FileName = ""
	}

	// Keep only validate.skew, because the data has already passed the other checks.
	verification.Validate = jobfile.ValidateSpec{Skew: spec.Validate.Skew}
	defaultWorkers := verification.Train.Workers
	verification.Model = m.Spec
	verification.Train = m.Train
	verification.Train.Workers = defaultWorkers
	verification.Train.GPU = spec.Train.GPU
	return verification.Text()
}
