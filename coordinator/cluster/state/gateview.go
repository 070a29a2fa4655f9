package state

import (
	"encoding/json"
	"strings"

	"cohort/coordinator/wire"
)

// ShortenGates replaces the details of a job's failed gates in a reason with their summaries. Reasons that were stored below
// featurelevel.GateSummaries quote the details.
func (v *View) ShortenGates(job, reason string) string {
	if reason == "" {
		return ""
	}
	e, ok := v.Evaluation(nil, job+"/"+evaluateStage)
	if !ok {
		return reason
	}
	const lead = "does not pass its gates: " // see checkGates
	_, details := wire.FailedGates(e.Gates)
	return strings.Replace(reason, lead+details, lead+e.SummarizeFailedGates(), 1)
}

// shortenJobGates applies ShortenGates to the reason and the result of a job.
func (v *View) shortenJobGates(j *wire.JobView) {
	j.Reason = v.ShortenGates(j.ID, j.Reason)
	var why string
	if json.Unmarshal(j.Result["why"], &why) == nil && why != "" {
		j.Result["why"] = must(json.Marshal(v.ShortenGates(j.ID, why)))
	}
}
