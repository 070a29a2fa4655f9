package job

import (
	"context"
	"os"

	"github.com/urfave/cli/v2"

	"cohort/cli/submit"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/preflight"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
)

func (p *program) jobValidateCommand() *cli.Command {
	c := p.Command("validate", "FILE", "validate a job file and the files that it refers to", []cli.Flag{submit.SetFlag()}, p.jobValidate)
	c.Description = submit.JobFileHelp
	return c
}

func (p *program) jobValidate(c *cli.Context) error {
	spec, dir, err := submit.ReadSpec(p.Session, c)
	if err != nil {
		return err
	}
	if err := spec.DeclaredSize().Check(); err != nil {
		return err
	}
	if err := spec.CheckCommands(); err != nil {
		return err
	}
	if err := checkFiles(c.Context, &spec, dir); err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(spec)
	}
	p.Inform("%s is valid", c.Args().First())
	return nil
}

// checkFiles checks that the files that a job file refers to exist, and reads the first rows of the event log. Invalid
// rows are an error only if there is no valid row.
func checkFiles(ctx context.Context, spec *jobfile.Spec, dir string) error {
	paths := map[string]string{}
	for _, f := range upload.ClientFiles(spec) {
		path, err := upload.LocateFile(dir, *f.Path, f.Key, f.SearchDir)
		if err != nil {
			return err
		}
		paths[f.Key] = path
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
		file := decode.LocalFile(lookup)
		file.Encoding = spec.Data.Encoding
		var err error
		if m.Lookup, err = table.ReadLookup(ctx, file, spec.Data.Lookup, spec.Data.Columns); err != nil {
			return err
		}
	}
	return table.Check(ctx, decode.LocalFile(events), m, preflight.CheckRows)
}
