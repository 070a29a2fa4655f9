package cli

import (
	"context"
	"fmt"
	"strings"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// printGates prints the gates of an evaluation, which may be nil.
func (p *program) printGates(e *wire.Evaluation) error {
	if e == nil || len(e.Gates) == 0 {
		return nil
	}
	var rows [][]string
	for _, g := range e.WithGateSummaries().Gates {
		row := []string{g.Name, yesOrNo(g.Pass), oneLine(g.Text)}
		if g.Advice != "" {
			row[2] += "; " + g.Advice
		}
		if g.Skipped {
			row = []string{g.Name, "-", strings.TrimPrefix(g.Summary, g.Name+" ")}
		}
		rows = append(rows, row)
	}
	p.printf("\n")
	return p.printTable("GATE | PASSES | WHY", rows)
}

// referToGates adds the command that prints the gates' table to an error that names a version's failed gates. It also removes
// the details, which a cluster quotes until its upgrade is finished.
func referToGates(err error, v *wire.VersionView) error {
	if classOf(err) != exitGate || v.Found == nil {
		return err
	}
	_, details := wire.FailedGates(v.Found.Gates)
	text := strings.Replace(err.Error(), details, v.Found.SummarizeFailedGates(), 1)
	job, _, _ := strings.Cut(v.NewestEvaluation(), "/")
	return &wire.Error{Code: wire.CodeGate, Message: fmt.Sprintf(`%s; see "cohort job status %s"`, text, job)}
}

// warnOfFailedGates names the failed gates of a job that has succeeded because it does not promote its version. A job that
// promotes explains them in its result or its error.
func (p *program) warnOfFailedGates(ctx context.Context, api *client.Client, j wire.JobView) {
	r, err := resultOf(j)
	if err != nil || j.Status != wire.Done || r.Found == nil || r.Promoted != nil {
		return
	}
	var failed []string
	for _, g := range p.readGatedEvaluation(ctx, api, j.ID, r.Found).Gates {
		if !g.Pass {
			failed = append(failed, g.Name)
		}
	}
	if len(failed) > 0 {
		p.inform("warning: %s@%d fails %s (%s); the job succeeded because it does not promote the version",
			r.Model, r.Version, plural(len(failed), "gate"), strings.Join(failed, ", "))
	}
}
