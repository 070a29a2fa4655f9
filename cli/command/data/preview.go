package data

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"
	"unicode"

	"cohort/cli/exitcode"
	"cohort/cli/importer"
	"cohort/cli/report"
	"cohort/coordinator/jobfile"
	"cohort/worker/extract"
)

// previewImport prints what an import would make of a log.
func (p *program) previewImport(ctx context.Context, spec jobfile.Spec) error {
	if jobfile.Stored(spec.Data.Events) {
		return exitcode.Usagef("--preview needs a local file or directory, but %s is stored in the cluster", spec.Data.Events)
	}
	preview, err := importer.ImportLocally(ctx, spec)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(preview)
	}
	if err := p.printAnswers(preview.First); err != nil {
		return err
	}
	report.PrintImported(p.Session, preview.Dataset)
	report.PrintLeftOut(p.Session, preview.Dataset.LeftOut, preview.Dataset.Warnings)
	if err := p.printDataSection(spec.Data); err != nil {
		return err
	}
	p.Inform("Nothing was stored. To import the data, repeat the command without --preview.")
	return nil
}

func (p *program) printAnswers(answers []extract.PreviewAnswer) error {
	header := "STUDENT | ITEM | SKILLS | CORRECT | TIME"
	rows := make([][]string, len(answers))
	hasElapsed := false
	for _, a := range answers {
		hasElapsed = hasElapsed || a.ElapsedMS > 0
	}
	if hasElapsed {
		header += " | ELAPSED"
	}
	for k, a := range answers {
		rows[k] = []string{
			quoteControls(a.Student), quoteControls(cmp.Or(a.Item, "-")), quoteControls(strings.Join(a.Skills, "; ")), strconv.FormatBool(a.Correct),
			cmp.Or(a.Time, quoteControls(a.Order)),
		}
		if hasElapsed {
			rows[k] = append(rows[k], (time.Duration(a.ElapsedMS) * time.Millisecond).String())
		}
	}
	return p.PrintTable(header, rows)
}

// quoteControls quotes a text that has control characters, which a terminal would interpret.
func quoteControls(text string) string {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return strconv.Quote(text)
	}
	return text
}
