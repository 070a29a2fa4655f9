package cli

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/urfave/cli/v2"
	"golang.org/x/text/unicode/norm"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

func (p *program) dataImportCommand() *cli.Command {
	flags := append(columnFlags(),
		&cli.StringFlag{Name: "groups", Usage: "comma-separated `COLUMNS` that assign students to groups, such as school,grade; reports show metrics for each group"},
		&cli.StringFlag{Name: "name", Usage: "`NAME` of the dataset (default: the file name)"},
		setFlag(),
		&cli.BoolFlag{Name: "preview", Usage: "show the column mapping, the first ten answers, the counts and the warnings; needs no cluster and stores nothing"},
		&cli.StringFlag{Name: "mask-key", Usage: "secret `KEY` for masking student IDs, given as env:NAME, file:PATH or vault:PATH#FIELD; the reference is resolved on the worker"},
	)
	c := p.command("import", "FILE", "import an event log as a dataset", clientFlags(flags...), p.dataImport)
	c.Description = `FILE is a CSV (separated by commas, semicolons or tabs), JSON, Parquet or Excel file,
optionally compressed, or a directory of such files. The format is detected automatically, and
columns are recognized by their names. The command waits for the import job. It then prints a
summary, and a "data" section that you can paste into a job file.`
	return c
}

// importSpec returns the job that imports a file, with the columns that are given or detected.
func (p *program) importSpec(c *cli.Context, path string) (spec jobfile.Spec, err error) {
	spec = jobfile.DefaultSpec()
	spec.Kind = "import"
	spec.Name = c.String("name")
	if spec.Data, err = p.dataOf(c, path); err != nil {
		return spec, err
	}
	if c.IsSet("groups") {
		for name := range strings.SplitSeq(c.String("groups"), ",") {
			spec.Data.Columns.Groups = append(spec.Data.Columns.Groups, strings.TrimSpace(name))
		}
	}
	if spec.Name == "" {
		spec.Name = nameOf(path)
		if isNamedAfterStudent(c.Context, spec.Data.Events, spec.Data) {
			spec.Name = neutralName
		}
	}
	spec.Mask.Key = c.String("mask-key")
	if spec, err = withOverrides(c, spec); err != nil {
		return spec, err
	}
	p.reviewColumns(c, &spec.Data)
	return spec, nil
}

func (p *program) dataImport(c *cli.Context) error {
	spec, err := p.importSpec(c, c.Args().First())
	if err != nil {
		return err
	}
	p.printWarnings(spec.Warnings(time.Now()))
	if c.Bool("preview") {
		return p.previewImport(c.Context, spec)
	}
	if spec.LacksMaskKey() {
		const advice = "For real data, pass the same reference as the coordinators' mask.key, such as --mask-key env:MASK_KEY"
		p.inform("warning: --mask-key is not set: %s. %s", jobfile.PublicMaskRisk, advice)
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	data := spec.Data
	id, err := p.submit(c.Context, api, spec, "")
	if err != nil {
		return err
	}
	if err := p.followToEnd(c.Context, api, id); err != nil {
		return err
	}
	p.warnOfEarlierName(c.Context, api, id)
	if p.format == "json" {
		return nil
	}
	return p.printDataSection(data)
}

// warnOfEarlierName says if an import has produced a dataset that already existed under another name.
func (p *program) warnOfEarlierName(ctx context.Context, api *client.Client, job string) {
	j, err := api.JobStages(ctx, job, "1")
	if err != nil || len(j.Stages) == 0 {
		p.warnIfUnreadable("the dataset's name", err)
		return
	}
	d, err := api.Dataset(ctx, j.Stages[0].Outputs["dataset"])
	p.warnIfUnreadable("the dataset's name", err)
	if err == nil && d.Name != j.Name {
		p.inform("warning: the same data already exists as dataset %s, which keeps its name", d.Name)
	}
}

// printDataSection prints a job file's data section for the imported log, and the recommended model.
func (p *program) printDataSection(s jobfile.DataSpec) error {
	text, err := s.Section()
	if err != nil {
		return err
	}
	p.printf("\nin a job file:\n%smodel: {kind: %s}\n", text, jobfile.ReKT)
	return nil
}

// nameOf derives a valid job name from a file name. It keeps the base letters of accented letters.
func nameOf(path string) string {
	base, _, _ := strings.Cut(filepath.Base(path), ".")
	spelled := strings.NewReplacer("ß", "ss", "æ", "ae", "Æ", "Ae", "œ", "oe", "Œ", "Oe", "ø", "o", "Ø", "O", "ł", "l", "Ł", "L", "đ", "d", "Đ", "D", "ı", "i")
	name := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_'):
			return r
		}
		return '-'
	}, norm.NFKD.String(spelled.Replace(base)))
	name = strings.Trim(name, "-_")
	return cmp.Or(name[:min(len(name), 64)], "events")
}

// checkSpec applies the --set overrides to a spec that was built from flags, and validates the result like a job file.
func checkSpec(spec jobfile.Spec, set ...string) (jobfile.Spec, error) {
	text, err := spec.Text()
	if err != nil {
		return spec, err
	}
	return jobfile.ParseSpec("flags", []byte(text), set...)
}
