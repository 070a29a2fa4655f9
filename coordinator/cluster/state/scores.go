package state

import (
	"encoding/json"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// unreleasedModelOf returns the model whose production version a score stage needs, if the job has just declined to promote the
// first such version. Otherwise it returns "". The job file is not at fault then, and the job reports why it has promoted nothing.
func (t *tx) unreleasedModelOf(s *wire.Stage) string {
	var settings wire.ScoreSettings
	if s.Kind != stagekind.Score || t.level() < featurelevel.SkippedScores || json.Unmarshal(s.Settings, &settings) != nil {
		return ""
	}
	v := t.view()
	result := v.MergedResult(nil, s.Job).Only("promoted", "model").Summary()
	hasDeclined := result.Promoted != nil && !*result.Promoted && result.Model == settings.Model
	needsProduction := slices.Equal(settings.Versions, []string{string(wire.Production)})
	if hasDeclined && needsProduction && v.productionOf(settings.Model) == 0 {
		return settings.Model
	}
	return ""
}

// prepareScoring finishes setting up a score or export stage whose inputs were just resolved. It ignores other stages.
func (t *tx) prepareScoring(s *wire.Stage) {
	if s.Kind == stagekind.Score {
		t.selectScoredVersion(s)
	}
	if s.Kind == stagekind.Export {
		t.recordExportStage(s)
	}
}

// selectScoredVersion writes the selected version into the settings and resolved inputs of a score stage.
func (t *tx) selectScoredVersion(s *wire.Stage) {
	var settings wire.ScoreSettings
	if json.Unmarshal(s.Settings, &settings) != nil {
		return // the tasks report the error
	}
	settings.Selected = nil
	if v, ok := t.view().ScoredVersion(settings); ok && v.HasWeights() {
		settings.Selected = &wire.ServeSettings{Model: v.Model, Version: v.Version, Signature: v.Signature}
		if key := firstRecord[wire.SigningKey](t.Txn, tableKeys, "id", v.Key); key != nil {
			settings.Selected.Public = key.Public
		}
		s.Resolved["manifest"] = v.Manifest
		s.Resolved["weights"] = v.Weights
	}
	s.Settings = must(json.Marshal(settings))
}

// ScoredVersion returns the version that a score stage would use if it became ready now.
func (v *View) ScoredVersion(settings wire.ScoreSettings) (*wire.ModelVersion, bool) {
	for _, name := range settings.Versions {
		if found, ok := v.VersionNamed(nil, settings.Model, name); ok {
			return found, true
		}
	}
	return nil, false
}
