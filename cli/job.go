package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/jobtext"
	"cohort/coordinator/jobfile"
)

func (p *program) jobCommand() *cli.Command {
	return &cli.Command{
		Name: "job", Usage: "submit, monitor and manage jobs", HideHelp: true,
		Subcommands: []*cli.Command{
			p.jobInitCommand(), p.jobValidateCommand(), p.jobPlanCommand(), p.jobRunCommand(),
			p.jobListCommand(), p.jobHistoryCommand(), p.jobStatusCommand(), p.jobLogsCommand(), p.jobWaitCommand(), p.jobStopCommand(), p.jobDeleteCommand(),
			p.jobRetryCommand(), p.jobReportCommand(), p.jobMetricsCommand(), p.jobPredictionsCommand(), p.jobCompareCommand(),
			p.jobNoteCommand(), p.jobStarCommand(), p.jobNicknameCommand(),
		},
	}
}

const jobFileHelp = `FILE is a job file, or "-" for standard input. "cohort job init" prints a template. Relative
paths in the file are resolved against the file's directory first, and then against the working
directory. Use --set to override a key, for example --set train.epochs=2.`

func setFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "set", Usage: "override a job file key with `KEY=VALUE` (repeatable)"}
}

// jobText is an unparsed job file.
type jobText struct {
	name string
	dir  string // directory against which relative paths are resolved first
	text []byte
	set  []string // overrides from --set
}

// readJobText reads the job file in the command's first argument.
func (p *program) readJobText(c *cli.Context) (f jobText, err error) {
	f = jobText{name: c.Args().First(), set: c.StringSlice("set")}
	if f.name == "-" {
		f.name = "standard input"
		f.text, err = jobtext.Read(f.name, p.in)
	} else {
		f.dir = filepath.Dir(f.name)
		f.text, err = jobtext.ReadFile(f.name)
	}
	if err != nil {
		return f, fmt.Errorf("read job file: %w", err)
	}
	return f, nil
}

// readSpec reads and parses the job file in the command's first argument, and prints the file's warnings. dir is the
// directory against which relative paths are resolved first.
func (p *program) readSpec(c *cli.Context) (spec jobfile.Spec, dir string, err error) {
	f, err := p.readJobText(c)
	if err != nil {
		return spec, "", err
	}
	spec, err = p.parseJob(c.Context, f)
	return spec, f.dir, err
}

// parseJob parses a job file and prints its warnings.
func (p *program) parseJob(ctx context.Context, f jobText) (jobfile.Spec, error) {
	spec, dropped, err := f.parse(ctx, f.set)
	if dropped {
		p.inform("data.columns.item is not set and the log has no default item column: the model reads skills only")
	}
	if err == nil {
		p.printWarnings(jobfile.SubmissionWarnings(f.text, time.Now(), f.set...))
	}
	return spec, err
}
