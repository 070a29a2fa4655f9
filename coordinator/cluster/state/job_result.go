package state

import (
	"encoding/json"
	"maps"

	"cohort/coordinator/wire"
)

// MergedResult merges the result objects of a job's stages, except those of parts.
func (v *View) MergedResult(w *Watch, job string) wire.RawResult {
	merged := wire.RawResult{}
	for _, s := range allRecords[wire.Stage](v, w, tableStages, "told", job) {
		if s.Of != "" {
			continue
		}
		var result map[string]json.RawMessage
		if json.Unmarshal(s.Result, &result) == nil {
			mergeResult(merged, result)
		}
		if s.TrainingSkip != nil && s.TrainingSkip.Reason != "" {
			merged["skipped"] = must(json.Marshal(s.TrainingSkip.Reason))
		}
	}
	return merged
}

// mergeResult copies the fields of a stage's result into the result of its job. They overwrite earlier fields of the
// same name, except that the "warnings" lists are concatenated.
func mergeResult(job, stage map[string]json.RawMessage) {
	var earlier, added []string
	stageHasWarnings := json.Unmarshal(stage["warnings"], &added) == nil
	bothHaveWarnings := stageHasWarnings && json.Unmarshal(job["warnings"], &earlier) == nil
	maps.Copy(job, stage)
	if bothHaveWarnings { // concatenate them instead of overwriting the earlier warnings
		job["warnings"] = must(json.Marshal(append(earlier, added...)))
	}
}
