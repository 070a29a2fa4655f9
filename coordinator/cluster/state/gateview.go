package state

import (
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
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
	_, details := wire.FailedGates(e.Gates)
	return strings.Replace(reason, phrase.FailedGates.Format(details), phrase.FailedGates.Format(e.SummarizeFailedGates()), 1)
}

// HasBaselineWeights reports whether a candidate is known to have its baseline's weights. An erasure replaces both hashes with
// the same marker.
func HasBaselineWeights(e *wire.Evaluation) bool {
	return e.Candidate == e.BaselineWeights && e.Candidate != wire.ErasedFile
}
