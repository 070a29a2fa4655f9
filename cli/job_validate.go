package cli

import (
	"context"
	"os"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
)

func (p *program) jobValidateCommand() *cli.Command {
	c := p.command("validate", "FILE", "validate a job file and the files that it refers to", []cli.Flag{setFlag()}, p.jobValidate)
	c.Description = jobFileHelp
	return c
}

func (p *program) jobValidate(c *cli.Context) error {
	spec, dir, err := p.readSpec(c)
	if err != nil {
		return err
	}
	if err := spec.DeclaredSize().Check(); err != nil {
		return err
	}
	if err := spec.CheckBuiltinOutputs(); err != nil {
		return err
	}
	if err := checkFiles(c.Context, &spec, dir); err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(spec)
	}
	p.inform("%s is valid", c.Args().First())
	return nil
}

func (p *program) printWarnings(all []string) {
	for _, w := range all {
		p.inform("warning: %s", w)
	}
}

// checkRows is the number of rows that the client reads to check a local event log, as in "job validate".
const checkRows = 1000

// checkFiles checks that the files that a job file refers to exist, and reads the first rows of the event log. Invalid
// rows are an error only if there is no valid row.
func checkFiles(ctx context.Context, spec *jobfile.Spec, dir string) error {
	paths := map[string]string{}
	for _, f := range clientFiles(spec) {
		path, err := locateFile(dir, *f.path, f.key, f.searchDir)
		if err != nil {
			return err
		}
		paths[f.key] = path
	}
	if lookup := paths["data.lookup.file"]; lookup != "" && spec.HasNamesFile() {
		file := decode.LocalFile(lookup)
		file.Encoding = spec.Data.Encoding
		_, err := table.ReadSkillNames(ctx, file, spec.Data.Lookup, spec.Data.Columns)
		return err
	}
	events := paths["data.events"]
	if info, err := os.Stat(events); events == "" || err != nil || info.IsDir() {
		return nil //nolint:nilerr // there is no single local file to read; the job itself checks a directory
	}
	m := table.NewMapper(spec.Data.Columns, mask.New(nil), table.Bounds{})
	m.Encoding = spec.Data.Encoding
	m.Sequences = spec.Data.Layout == jobfile.Sequences
	m.SetFilters(spec.Data.Filter)
	if lookup := paths["data.lookup.file"]; lookup != "" {
		var err error
		if m.Lookup, err = table.ReadLookup(ctx, decode.LocalFile(lookup), spec.Data.Lookup, spec.Data.Columns); err != nil {
			return err
		}
	}
	return table.Check(ctx, decode.LocalFile(events), m, checkRows)
}
