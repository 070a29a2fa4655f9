package state

import (
	"encoding/json"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// checkRetriedPromotions refuses a retry that would promote or deploy a deleted version without registering it again.
func (t *tx) checkRetriedPromotions(job string, roots map[string]bool) *wire.Error {
	rerun, _ := t.stagesToRetry(job, roots)
	for _, s := range rerun {
		var settings wire.PromoteSettings
		if s.Kind != stagekind.Promote || json.Unmarshal(s.Settings, &settings) != nil {
			continue
		}
		name, output, _ := strings.Cut(s.Inputs["manifest"], "/")
		producer := t.stage(job, name)
		runsAgain := slices.ContainsFunc(rerun, func(other *wire.Stage) bool { return other.Name == name })
		if producer == nil || producer.Status != wire.Done || runsAgain {
			continue
		}
		if firstRecord[wire.ModelVersion](t.Txn, tableVersions, "manifest", settings.Name, producer.Outputs[output]) == nil {
			return refuseWith(wire.CodeConflict, "stage %s of job %s cannot run again, because its version of model %s was deleted: "+
				"to register a new version, retry with --from %s", s.Name, job, settings.Name, name)
		}
	}
	return nil
}
