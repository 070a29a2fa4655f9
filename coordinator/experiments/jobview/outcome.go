package jobview

import (
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// The CLI, the web UI and MLflow all show these fields, so that no client interprets a job's result in its own way.

// addOutcome sets a job's ResultNote, TestAUC and Retryable.
func addOutcome(v *state.View, j *wire.JobView) {
	var notes []string
	result := j.Result.Summary()
	if reason := j.SkipReason(); reason != "" {
		notes = append(notes, "training skipped: "+reason)
	} else {
		if result.Test != nil {
			j.TestAUC = result.Test.AUC
		}
		if s, ok := v.Stage(nil, j.ID, string(stagekind.Train)); ok && s.Kind == stagekind.Train && s.Reused != "" {
			origin, _, _ := strings.Cut(s.Reused, "/")
			notes = append(notes, "training reused from "+origin)
		}
	}
	if note := explainUnreleased(v, j, result); note != "" {
		notes = append(notes, note)
	}
	j.ResultNote = strings.Join(notes, "; ")
	j.Retryable = v.IsRetryable(&j.Job)
}

// explainUnreleased says why a job has not promoted its version. For a job that never promotes, it names the failed gates. It
// returns "" if there is nothing to explain, or if the job's failure explains it.
func explainUnreleased(v *state.View, j *wire.JobView, result wire.ResultSummary) string {
	promoted := result.Promoted
	if j.Status != wire.Done || (promoted != nil && *promoted) {
		return ""
	}
	e, isEvaluated := v.Evaluation(nil, j.ID+"/"+string(stagekind.Evaluate))
	gaveWay := j.PostponeReason() != "" || result.OlderRun || j.RegisterOnly
	if isEvaluated && explain.HasBaselineWeights(e) && !gaveWay {
		return "the same weights were already in production"
	}
	if (promoted != nil || j.RegisterOnly) && result.Why != "" {
		return "not promoted: " + result.Why
	}
	if !isEvaluated || result.Version == 0 {
		return ""
	}
	if failed := e.SummarizeFailedGates(); failed != "" {
		return fmt.Sprintf("%s@%d %s", e.Model, result.Version, phrase.FailedGates.Format(failed))
	}
	return ""
}

// shortenJobGates applies explain.ShortenGates to the reason and the result of a job.
func shortenJobGates(v *state.View, j *wire.JobView) {
	j.Reason = explain.ShortenGates(v, j.ID, j.Reason)
	var why string
	if json.Unmarshal(j.Result["why"], &why) == nil && why != "" {
		j.Result["why"] = encodeJSON(explain.ShortenGates(v, j.ID, why))
	}
}

// addReleaseAdvice sets "why" in the result of a register-only job whose version has passed its gates. The job may have no promote stage,
// and that stage's advice is outdated once production has changed.
func addReleaseAdvice(v *state.View, j *wire.JobView) {
	result := j.Result.Only("postponed", "version").Summary()
	hasOtherReason := j.Result["why"] != nil && !result.Postponed
	if !j.RegisterOnly || j.Status != wire.Done || hasOtherReason {
		return
	}
	e, ok := v.Evaluation(nil, j.ID+"/"+string(stagekind.Evaluate))
	if !ok || e.SummarizeFailedGates() != "" {
		return
	}
	version, ok := v.Version(nil, e.Model, result.Version)
	switch {
	case !ok:
	case version.Stage != wire.Production:
		j.Result["why"] = encodeJSON(v.AdviseOnRelease(version, j.ID))
	case j.Result["why"] != nil:
		j.Result["why"] = encodeJSON(state.ExplainInProduction(version))
	}
}
