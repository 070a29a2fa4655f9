package report

import (
	"context"
	"path"

	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// ReadJobResult returns a job's result, with its report and its gates. A failure to fetch those is only a warning, so
// that the exit code still describes the job.
func ReadJobResult(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) Result {
	return readDetails(ctx, p, api, j, j.Result.Decode())
}

// readDetails adds the report and the gates to the result of a job that has tested a model.
func readDetails(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView, result wire.JobResult) Result {
	r := Result{JobResult: result, RegisterOnly: j.RegisterOnly, Notices: j.Notices}
	if r.Test == nil {
		return r
	}
	var err error
	r.Report, err = api.JobReport(ctx, j.ID)
	WarnIfUnreadable(p, "the AUC's confidence interval and the AUC by skill", err)
	if r.Evaluation != nil {
		r.Evaluation = readGatedEvaluation(ctx, p, api, j.ID, r.Evaluation)
	}
	return r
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

// WarnIfUnreadable warns about an error other than "not found", which means a deleted record.
func WarnIfUnreadable(p *session.Session, what string, err error) {
	if err != nil && !session.IsNotFound(err) {
		p.Inform("warning: cannot read %s: %v", what, err)
	}
}
