package jobview

import (
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// The CLI, the web UI and MLflow all show these fields, so that no client interprets a job's result in its own way.

// addOutcome sets a job's ResultNote, TestAUC and Retryable.
func addOutcome(v *state.View, j *wire.JobView) {
	var notes []string
	if reason := j.SkipReason(); reason != "" {
		notes = append(notes, "training skipped: "+reason)
	} else {
		j.TestAUC = decodeField[wire.Measures](j.Result, "test").AUC
		if s, ok := v.Stage(nil, j.ID, string(stagekind.Train)); ok && s.Kind == stagekind.Train && s.Reused != "" {
			origin, _, _ := strings.Cut(s.Reused, "/")
			notes = append(notes, "training reused from "+origin)
		}
	}
	if note := explainUnreleased(v, j); note != "" {
		notes = append(notes, note)
	}
	j.ResultNote = strings.Join(notes, "; ")
	j.Retryable = v.IsRetryable(&j.Job)
}

// explainUnreleased says why a job has not promoted its version. For a job that never promotes, it names the failed gates. It
// returns "" if there is nothing to explain, or if the job's failure explains it.
func explainUnreleased(v *state.View, j *wire.JobView) string {
	promoted := decodeField[*bool](j.Result, "promoted")
	if j.Status != wire.Done || (promoted != nil && *promoted) {
		return ""
	}
	e, isEvaluated := v.Evaluation(nil, j.ID+"/"+string(stagekind.Evaluate))
	gaveWay := j.PostponeReason() != "" || decodeField[bool](j.Result, "older_run") || j.RegisterOnly
	if isEvaluated && state.HasBaselineWeights(e) && !gaveWay {
		return "the same weights were already in production"
	}
	if why := decodeField[string](j.Result, "why"); (promoted != nil || j.RegisterOnly) && why != "" {
		return "not promoted: " + why
	}
	version := decodeField[int](j.Result, "version")
	if !isEvaluated || version == 0 {
		return ""
	}
	if failed := e.SummarizeFailedGates(); failed != "" {
		return fmt.Sprintf("%s@%d does not pass its gates: %s", e.Model, version, failed)
	}
	return ""
}

// decodeField returns a field of a result. It returns the zero value if the field is absent, or if a custom stage has given it
// another type.
func decodeField[T any](result map[string]json.RawMessage, key string) T {
	var value, zero T
	if json.Unmarshal(result[key], &value) != nil {
		return zero
	}
	return value
}

// shortenJobGates applies ShortenGates to the reason and the result of a job.
func shortenJobGates(v *state.View, j *wire.JobView) {
	j.Reason = v.ShortenGates(j.ID, j.Reason)
	var why string
	if json.Unmarshal(j.Result["why"], &why) == nil && why != "" {
		j.Result["why"] = encode(v.ShortenGates(j.ID, why))
	}
}

// addReleaseAdvice sets "why" in the result of a register-only job whose version has passed its gates. The job may have no promote stage,
// and that stage's advice is outdated once production has changed.
func addReleaseAdvice(v *state.View, j *wire.JobView) {
	hasOtherReason := j.Result["why"] != nil && !decodeField[bool](j.Result, "postponed")
	if !j.RegisterOnly || j.Status != wire.Done || hasOtherReason {
		return
	}
	e, ok := v.Evaluation(nil, j.ID+"/"+string(stagekind.Evaluate))
	if !ok || e.SummarizeFailedGates() != "" {
		return
	}
	version, ok := v.Version(nil, e.Model, decodeField[int](j.Result, "version"))
	switch {
	case !ok:
	case version.Stage != wire.Production:
		j.Result["why"] = encode(v.AdviseOnRelease(version, j.ID))
	case j.Result["why"] != nil:
		j.Result["why"] = encode(state.ExplainInProduction(version))
	}
}
