package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// The CLI, the web UI and MLflow all show these fields, so that no client interprets a job's result in its own way.

// addOutcome sets a job's ResultNote, TestAUC and Retryable.
func (v *View) addOutcome(j *wire.JobView) {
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
	if note := v.explainUnreleased(j); note != "" {
		notes = append(notes, note)
	}
	j.ResultNote = strings.Join(notes, "; ")
	j.Retryable = v.isRetryable(&j.Job)
}

// explainUnreleased says why a job has not promoted its version. For a job that never promotes, it names the failed gates. It
// returns "" if there is nothing to explain, or if the job's failure explains it.
func (v *View) explainUnreleased(j *wire.JobView) string {
	promoted := decodeField[*bool](j.Result, "promoted")
	if j.Status != wire.Done || (promoted != nil && *promoted) {
		return ""
	}
	e, isEvaluated := v.Evaluation(nil, j.ID+"/"+evaluateStage)
	gaveWay := j.PostponeReason() != "" || decodeField[bool](j.Result, "older_run") || j.RegisterOnly
	if isEvaluated && hasBaselineWeights(e) && !gaveWay {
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

// hasBaselineWeights reports whether a candidate is known to have its baseline's weights. An erasure replaces both hashes with
// the same marker.
func hasBaselineWeights(e *wire.Evaluation) bool {
	return e.Candidate == e.BaselineWeights && e.Candidate != wire.ErasedFile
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

// isRetryable reports whether a job has ended without success, and may succeed if it runs again.
func (v *View) isRetryable(j *wire.Job) bool {
	hasNotSucceeded := j.Status == wire.Failed || j.Status == wire.Stopped
	if !hasNotSucceeded || j.Role == wire.Benchmark || j.Kind == kindServe {
		return false
	}
	return !slices.ContainsFunc(v.Stages(nil, j.ID), func(s *wire.Stage) bool {
		isTolerated := s.Kind == stagekind.Trial // a study continues without a failed trial
		return s.Status == wire.Failed && !isTolerated && failsAgain(s)
	})
}

// failsAgain reports whether a failed stage has rejected inputs that a retry cannot change. A user can repair what lies outside
// the job, such as a source, a program or the workers of a deployment, but not an uploaded file.
func failsAgain(s *wire.Stage) bool {
	isRepairable := stagekind.Of(s.Kind).FailsExternally && s.Inputs["events"] == ""
	return s.Cause == wire.CauseGate || (s.Cause == wire.CauseFatal && !isRepairable)
}
