package data

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/columnflags"
	"cohort/cli/importer"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

func (p *program) dataImportCommand() *cli.Command {
	flags := append(columnflags.ColumnFlags(),
		session.NewListFlag("groups", "",
			"comma-separated `COLUMNS` that assign students to groups, such as school,grade; reports show metrics for each group"),
		&cli.StringFlag{Name: "name", Usage: "`NAME` of the dataset (default: the file name)"},
		submit.SetFlag(),
		&cli.BoolFlag{Name: "preview", Usage: "show the column mapping, the first ten answers, the counts and the warnings; needs no cluster and stores nothing"},
		&cli.StringFlag{
			Name: "mask-key",
			Usage: "secret `KEY` for masking student IDs, given as env:NAME, file:PATH or vault:PATH#FIELD, or public; " +
				"the reference is resolved on the worker (default: as for a job without mask.key)",
		},
	)
	c := p.Command("import", "FILE", "import an event log as a dataset", session.ClientFlags(flags...), p.dataImport)
	c.Description = `FILE is a CSV (separated by commas, semicolons or tabs), JSON, Parquet or Excel file,
optionally compressed, or a directory of such files. The format is detected automatically, and
columns are recognized by their names. The command waits for the import job. It then prints a
summary, and a "data" section that you can paste into a job file.`
	return c
}

func (p *program) dataImport(c *cli.Context) error {
	spec, err := importer.ImportSpec(p.Session, c, c.Args().First())
	if err != nil {
		return err
	}
	submit.PrintWarnings(p.Session, spec.Warnings(time.Now()))
	if c.Bool("preview") {
		return p.previewImport(c.Context, spec)
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	data := spec.Data
	id, err := submit.Submit(c.Context, p.Session, api, spec, "")
	if err != nil {
		return err
	}
	if err := submit.FollowToEnd(c.Context, p.Session, api, id); err != nil {
		return err
	}
	p.warnOfEarlierName(c.Context, api, id)
	if p.Format == "json" {
		return nil
	}
	return p.printDataSection(data)
}

// warnOfEarlierName says if an import has produced a dataset that already existed under another name.
func (p *program) warnOfEarlierName(ctx context.Context, api *client.Client, job string) {
	j, err := api.JobStages(ctx, job, "1")
	if err != nil || len(j.Stages) == 0 {
		report.WarnIfUnreadable(p.Session, "the dataset's name", err)
		return
	}
	d, err := api.Dataset(ctx, j.Stages[0].Outputs["dataset"])
	report.WarnIfUnreadable(p.Session, "the dataset's name", err)
	if err == nil && d.Name != j.Name {
		p.Inform("warning: the same data already exists as dataset %s, which keeps its name", d.Name)
	}
}

// printDataSection prints a job file's data section for the imported log, and the recommended model.
func (p *program) printDataSection(s jobfile.DataSpec) error {
	text, err := s.Section()
	if err != nil {
		return err
	}
	p.Printf("\nin a job file:\n%smodel: {kind: %s}\n", text, jobfile.ReKT)
	return nil
}
