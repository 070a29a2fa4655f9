package report

import (
	"context"
	"fmt"
	"strings"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// printGates prints the gates of an evaluation, which may be nil.
func printGates(p *session.Session, e *wire.Evaluation) error {
	if e == nil || len(e.Gates) == 0 {
		return nil
	}
	var rows [][]string
	for _, g := range e.WithGateSummaries().Gates {
		row := []string{g.Name, humanize.YesOrNo(g.Pass), humanize.OneLine(g.Text)}
		if g.Advice != "" {
			row[2] += "; " + g.Advice
		}
		if g.Skipped {
			row = []string{g.Name, "-", strings.TrimPrefix(g.Summary, g.Name+" ")}
		}
		rows = append(rows, row)
	}
	p.Printf("\n")
	return p.PrintTable("GATE | PASSES | WHY", rows)
}

// ReferToGates adds the command that prints the gates' table to an error that names a version's failed gates.
func ReferToGates(err error, v *wire.VersionView) error {
	if exitcode.ClassOf(err) != exitcode.Gate || v.Found == nil {
		return err
	}
	job, _, _ := strings.Cut(v.NewestEvaluation(), "/")
	return &wire.Error{Code: wire.CodeGate, Message: fmt.Sprintf(`%s; see "cohort job status %s"`, err, job)}
}

// WarnOfFailedGates names the failed gates of a job that has succeeded because it does not promote its version. A job that
// promotes explains them in its result or its error.
func WarnOfFailedGates(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) {
	r := j.Result.Decode()
	if j.Status != wire.Done || r.Evaluation == nil || r.Promoted != nil {
		return
	}
	var failed []string
	for _, g := range readGatedEvaluation(ctx, p, api, j.ID, r.Evaluation).Gates {
		if !g.Pass {
			failed = append(failed, g.Name)
		}
	}
	if len(failed) > 0 {
		p.Inform("warning: %s@%d fails %s (%s); the job succeeded because it does not promote the version",
			r.Model, r.Version, humanize.Plural(len(failed), "gate"), strings.Join(failed, ", "))
	}
}
