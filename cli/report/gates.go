package report

import (
	"fmt"
	"strings"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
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
