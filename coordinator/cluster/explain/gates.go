package explain

import (
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// EvaluationReader is the subset of state.View that ShortenGates needs.
type EvaluationReader interface {
	Evaluation(w *state.Watch, id string) (*wire.Evaluation, bool)
}

// ShortenGates replaces the details of a job's failed gates in a reason with their summaries. Reasons that were stored below
// featurelevel.GateSummaries quote the details.
func ShortenGates(v EvaluationReader, job, reason string) string {
	if reason == "" {
		return ""
	}
	e, ok := v.Evaluation(nil, job+"/"+string(stagekind.Evaluate))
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
