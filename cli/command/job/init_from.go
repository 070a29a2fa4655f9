package job

import (
	"context"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/importer"
	"cohort/cli/submit"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/templates"
)

// printJobForFile prints a job template whose data section reads the file given by --from.
func (p *program) printJobForFile(c *cli.Context, template string) error {
	switch {
	case c.String("from") == "":
		return exitcode.Usagef("--preset, --set and the column flags describe an event log: pass --from FILE")
	case template == templates.Course:
		return exitcode.Usagef("--from cannot be used with the course template, which starts without a log: use the pipeline template")
	case template != templates.Job && template != templates.Pipeline && template != templates.Features:
		return exitcode.Usagef("--from writes a job file, but %q is a configuration file: use the job or pipeline template", c.Args().First())
	}
	for _, set := range c.StringSlice("set") {
		if key, _, _ := strings.Cut(set, "="); !strings.HasPrefix(key, "data.") {
			return exitcode.Usagef("--set %s is not a key of the data section: edit it in the printed job file", key)
		}
	}
	spec, err := importer.ImportSpec(p.Session, c, c.String("from"))
	if err != nil {
		return err
	}
	if err := p.warnOfImport(c.Context, spec); err != nil {
		return err
	}
	data, err := importer.ExactDataSection(spec.Data)
	if err != nil {
		return err
	}
	data = strings.ReplaceAll(data, "\n    ", "\n  ") + "  # to report accuracy for each group of students, add to columns: groups: [school, grade]\n"
	if template == templates.Features {
		spec.Name = featurePipelineName(spec.Name)
		template = strings.Replace(template, "\nschedule:", "\n# schedule:", 1) // an upload gets no new answers
	}
	text := replaceSection(template, "name", "name: "+strconv.Quote(spec.Name)+"\n")
	text = strings.Replace(text, "\n  model: first", "\n  model: "+strconv.Quote(spec.Name), 1)
	text = replaceSection(replaceSection(text, "source", ""), "data", data)
	if template == templates.Pipeline {
		text = strings.NewReplacer(
			"  train_window: 365d  ", "  # train_window: 365d", // an export may lack dates
			"model: algebra", "model: "+strconv.Quote(spec.Name),
		).Replace(text)
	}
	p.Printf("%s", text)
	return nil
}

// featurePipelineName returns a valid job name that differs from the name of the log's imports and training jobs.
func featurePipelineName(log string) string {
	const suffix, maxBytes = "-features", 64
	return log[:min(len(log), maxBytes-len(suffix))] + suffix
}

// warnOfImport imports a local log without storing it, and prints the import's messages on stderr. A failed import is only a
// warning, because the printed job file is where the user corrects the mapping.
func (p *program) warnOfImport(ctx context.Context, spec jobfile.Spec) error {
	submit.PrintWarnings(p.Session, spec.Warnings(time.Now()))
	if info, err := os.Stat(spec.Data.Events); err != nil || (!info.IsDir() && !info.Mode().IsRegular()) {
		return nil //nolint:nilerr // the log is stored in the cluster, or is a pipe that can be read only once
	}
	preview, err := importer.ImportLocally(ctx, spec)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		p.Inform("warning: the import would fail: %v", err)
		return nil
	}
	for _, l := range preview.Dataset.LeftOut {
		p.Inform("%s", l.Describe())
	}
	submit.PrintWarnings(p.Session, preview.Dataset.Warnings)
	return nil
}

// replaceSection replaces a top-level key of a template, and the indented lines below it.
func replaceSection(template, key, section string) string {
	return regexp.MustCompile(`(?m)^`+key+`:.*\n( .*\n)*`).ReplaceAllLiteralString(template, section)
}
