package placement

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
)

// SubmitStored is like Submit, for the job file of a schedule or a backfill. If an erasure has deleted the uploaded events, the
// job reads the cleaned dataset instead.
func SubmitStored(text string, run Run) (Submission, error) {
	if !strings.Contains(text, erasedName) || run.State == nil || run.Level < featurelevel.KeptAnswers {
		return Submit(text, run)
	}
	s, err := Submit(strings.ReplaceAll(text, erasedName, erasedUpload), run)
	if err != nil {
		return s, err
	}
	s.Text = strings.ReplaceAll(s.Text, erasedUpload, erasedName)
	for _, stage := range s.Stages {
		if !hasInput(&stage, strings.TrimPrefix(erasedUpload, "sha256:")) {
			continue
		}
		cleaned := findCleaned(run.State, s.Spec.Name, &stage)
		if cleaned == nil {
			return Submit(text, run) // the parser's error explains what to do
		}
		delete(stage.Inputs, events)
		delete(stage.Inputs, folds)
		maps.Copy(stage.Inputs, cleaned)
	}
	return s, nil
}

func hasInput(s *wire.Stage, hash string) bool {
	return slices.Contains(slices.Collect(maps.Values(s.Inputs)), hash)
}

// findCleaned returns the inputs that replace a stage's erased uploads, or nil if no job with the given name has them.
func findCleaned(v *state.View, name string, s *wire.Stage) map[string]string {
	if s.Kind != stagekind.Extract && s.Kind != stagekind.Import {
		return nil
	}
	for _, j := range v.JobsNamed(nil, name, 0) {
		earlier, ok := v.Stage(nil, j.ID, s.Name)
		if !ok || earlier.Status != wire.Done || !bytes.Equal(earlier.Settings, s.Settings) {
			continue
		}
		if cleaned := cleanedInputs(earlier); cleaned[stagekind.Cleaned+dataset] != "" {
			return cleaned
		}
	}
	return nil
}

// cleanedInputs returns what a completed stage has left of an erased upload. A stage that has read cleaned inputs passes on those
// inputs instead of its outputs, so that runs without new attempts produce the same dataset.
func cleanedInputs(s *wire.Stage) map[string]string {
	cleaned := map[string]string{}
	for _, name := range []string{extraction, dataset, folds} {
		hash := s.Inputs[stagekind.Cleaned+name]
		if hasInput(s, wire.ErasedFile) {
			hash = s.Outputs[name]
		}
		if lake.ValidHash(hash) {
			cleaned[stagekind.Cleaned+name] = hash
		}
	}
	return cleaned
}
