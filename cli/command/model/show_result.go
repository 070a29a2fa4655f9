package model

import (
	"context"
	"maps"

	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// ModelShowOutput is the JSON output of "model show".
type ModelShowOutput struct { //nolint:revive // it is named after its command
	wire.VersionView
	Lineage wire.ModelManifest     `json:"lineage"`          // empty for an external version
	Curves  *wire.EvaluationCurves `json:"curves,omitempty"` // nil if the version was not evaluated or its report was deleted
	Advice  wire.VersionAdvice     `json:"advice,omitzero"`
	Fitted  *FittedSummary         `json:"fitted,omitempty"` // nil if the version has no curriculum
}

// ReadVersionResult returns the result of the job that evaluated a version. If the job no longer has that result, it
// returns the parts that the evaluation holds. s.Found must not be nil.
func ReadVersionResult(ctx context.Context, p *session.Session, api *client.Client, s ModelShowOutput) (report.Result, error) {
	e := s.Found
	j, err := api.JobStages(ctx, e.Job, "1")
	if err != nil && !session.IsNotFound(err) {
		return report.Result{}, err
	}
	r := report.ReadJobResult(ctx, p, api, j)
	if r.Test == nil || *r.Test != e.Of {
		summary := wire.ResultSummary{Kind: s.Lineage.Spec.Kind, Test: &e.Of, Baselines: baselinesOf(e)}
		r = report.Result{JobResult: wire.JobResult{ResultSummary: summary, Cut: e.Cut}}
		r.Report.NoInterval = "the job's test predictions are no longer stored"
		if !s.HasWeights() { // the manifest, which names the kind, is deleted with the weights
			r.Kind = "this version"
		}
	}
	r.Evaluation = e
	return r, nil
}

// baselinesOf returns the metrics of an evaluation's simple predictors. Evaluations of earlier releases have them only in
// separate fields.
func baselinesOf(e *wire.Evaluation) map[string]wire.Measures {
	all := map[string]wire.Measures{}
	if e.Logistic != nil {
		all["logistic"] = *e.Logistic
	}
	if e.Starter != nil {
		all["starter"] = *e.Starter
	}
	if e.AgainstStarter {
		all["starter"] = e.Against
	} else if e.Baseline == 0 || e.Incomparable() {
		all["skill_mean"] = e.Against
	}
	maps.Copy(all, e.Baselines)
	return all
}
