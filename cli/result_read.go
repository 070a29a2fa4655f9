package cli

import (
	"context"
	"maps"
	"path"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// readJobResult returns a job's result, with its report and its gates. A failure to fetch those is only a warning, so
// that the exit code still describes the job.
func (p *program) readJobResult(ctx context.Context, api *client.Client, j wire.JobView) (result, error) {
	r, err := resultOf(j)
	if err != nil || r.Test == nil {
		return r, err
	}
	r.Report, err = api.JobReport(ctx, j.ID)
	p.warnIfUnreadable("the AUC's confidence interval and the AUC by skill", err)
	if r.Found != nil {
		r.Found = p.readGatedEvaluation(ctx, api, j.ID, r.Found)
	}
	return r, nil
}

// readGatedEvaluation returns the cluster's record of the evaluation in a job's result, because only the record has the
// gates. It returns reported if the record cannot be read.
func (p *program) readGatedEvaluation(ctx context.Context, api *client.Client, job string, reported *wire.Evaluation) *wire.Evaluation {
	stage := path.Base(reported.ID) // a reused result's ID names the earlier job, which may have been deleted
	stored, err := api.Evaluation(ctx, job, stage)
	if err != nil {
		p.warnIfUnreadable("the gates", err)
		return reported
	}
	return &stored
}

// warnIfUnreadable warns about an error other than "not found", which means a deleted record or an earlier release.
func (p *program) warnIfUnreadable(what string, err error) {
	if err != nil && !isNotFound(err) {
		p.inform("warning: cannot read %s: %v", what, err)
	}
}

// readVersionResult returns the result of the job that evaluated a version. If the job no longer has that result, it
// returns the parts that the evaluation holds. s.Found must not be nil.
func (p *program) readVersionResult(ctx context.Context, api *client.Client, s modelShowOutput) (result, error) {
	e := s.Found
	j, err := api.JobStages(ctx, e.Job, "1")
	if err != nil && !isNotFound(err) {
		return result{}, err
	}
	r, err := p.readJobResult(ctx, api, j)
	if err != nil {
		return r, err
	}
	if r.Test == nil || *r.Test != e.Of {
		r = result{Kind: s.Lineage.Spec.Kind, Test: &e.Of, Baselines: baselinesOf(e), Cut: e.Cut}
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
