package report

import (
	"context"
	"maps"
	"path"

	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// ModelShowOutput is the JSON output of "model show".
type ModelShowOutput struct {
	wire.VersionView
	Lineage wire.ModelManifest     `json:"lineage"`          // empty for an external version
	Curves  *wire.EvaluationCurves `json:"curves,omitempty"` // nil if the version was not evaluated or its report was deleted
	Advice  wire.VersionAdvice     `json:"advice,omitzero"`
	Fitted  *FittedSummary         `json:"fitted,omitempty"` // nil if the version has no curriculum
}

// ReadJobResult returns a job's result, with its report and its gates. A failure to fetch those is only a warning, so
// that the exit code still describes the job.
func ReadJobResult(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) (Result, error) {
	r, err := ResultOf(j)
	if err != nil || r.Test == nil {
		return r, err
	}
	r.Report, err = api.JobReport(ctx, j.ID)
	WarnIfUnreadable(p, "the AUC's confidence interval and the AUC by skill", err)
	if r.Found != nil {
		r.Found = readGatedEvaluation(ctx, p, api, j.ID, r.Found)
	}
	return r, nil
}

// readGatedEvaluation returns the cluster's record of the evaluation in a job's result, because only the record has the
// gates. It returns reported if the record cannot be read.
func readGatedEvaluation(
	ctx context.Context, p *session.Session, api *client.Client, job string, reported *wire.Evaluation,
) *wire.Evaluation {
	stage := path.Base(reported.ID) // a reused result's ID names the earlier job, which may have been deleted
	stored, err := api.Evaluation(ctx, job, stage)
	if err != nil {
		WarnIfUnreadable(p, "the gates", err)
		return reported
	}
	return &stored
}

// WarnIfUnreadable warns about an error other than "not found", which means a deleted record or an earlier release.
func WarnIfUnreadable(p *session.Session, what string, err error) {
	if err != nil && !session.IsNotFound(err) {
		p.Inform("warning: cannot read %s: %v", what, err)
	}
}

// ReadVersionResult returns the result of the job that evaluated a version. If the job no longer has that result, it
// returns the parts that the evaluation holds. s.Found must not be nil.
func ReadVersionResult(ctx context.Context, p *session.Session, api *client.Client, s ModelShowOutput) (Result, error) {
	e := s.Found
	j, err := api.JobStages(ctx, e.Job, "1")
	if err != nil && !session.IsNotFound(err) {
		return Result{}, err
	}
	r, err := ReadJobResult(ctx, p, api, j)
	if err != nil {
		return r, err
	}
	if r.Test == nil || *r.Test != e.Of {
		r = Result{Kind: s.Lineage.Spec.Kind, Test: &e.Of, Baselines: baselinesOf(e), Cut: e.Cut}
		r.Report.NoInterval = "the job's test predictions are no longer stored"
		if !s.HasWeights() { // the manifest, which names the kind, is deleted with the weights
			r.Kind = "this version"
		}
	}
	r.Found = e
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
