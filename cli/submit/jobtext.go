package submit

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/jobtext"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/preflight"
)

// JobFileHelp is the help text about a command's FILE argument.
const JobFileHelp = `FILE is a job file, or "-" for standard input. "cohort job init" prints a template. Relative
paths in the file are resolved against the file's directory first, and then against the working
directory. Use --set to override a key, for example --set train.epochs=2. The value null
removes a key. stages.NAME.KEY is a key of one stage, as in 'stages.fit.exec.env=[LR=0.1]'.`

// SetFlag returns the flag --set, which overrides keys of a job file.
func SetFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "set", Usage: "override a job file key with `KEY=VALUE` (repeatable)"}
}

// JobText is an unparsed job file.
type JobText struct {
	Name string
	Dir  string // directory against which relative paths are resolved first
	text []byte
	Set  []string // overrides from --set
}

// ReadJobText reads the job file in the command's first argument.
func ReadJobText(p *session.Session, c *cli.Context) (f JobText, err error) {
	f = JobText{Name: c.Args().First(), Set: c.StringSlice("set")}
	if f.Name == "-" {
		f.Name = "standard input"
		f.text, err = jobtext.Read(f.Name, p.In)
	} else {
		f.Dir = filepath.Dir(f.Name)
		f.text, err = jobtext.ReadFile(f.Name)
	}
	if err != nil {
		return f, fmt.Errorf("read job file: %w", err)
	}
	return f, nil
}

// ReadSpec reads and parses the job file in the command's first argument, and prints the file's warnings. dir is the
// directory against which relative paths are resolved first.
func ReadSpec(p *session.Session, c *cli.Context) (spec jobfile.Spec, dir string, err error) {
	f, err := ReadJobText(p, c)
	if err != nil {
		return spec, "", err
	}
	spec, warnings, err := ParseJob(c.Context, p, f)
	PrintWarnings(p, warnings)
	return spec, f.Dir, err
}

// ParseJob parses a job file, and returns it with its warnings.
func ParseJob(ctx context.Context, p *session.Session, f JobText) (spec jobfile.Spec, warnings []string, err error) {
	spec, dropped, err := f.Parse(ctx, f.Set)
	if dropped {
		p.Inform("%s", preflight.NoItemNote)
	}
	if err != nil {
		return spec, nil, err
	}
	return spec, jobfile.Warnings(f.text, time.Now(), f.Set...), nil
}

// OverriddenKeys returns the keys of the --set overrides.
func (f JobText) OverriddenKeys() (keys []string) {
	for _, s := range f.Set {
		key, _, _ := strings.Cut(s, "=")
		keys = append(keys, key)
	}
	return keys
}

// HasRunOverrides reports whether a --set override applies to a single run of a schedule.
func (f JobText) HasRunOverrides() bool { return len(f.ScheduleOverrides()) < len(f.Set) }

// ScheduleOverrides returns the --set overrides that change the schedule itself: its name and its schedule section. All
// other overrides apply to a single run.
func (f JobText) ScheduleOverrides() (kept []string) {
	for _, s := range f.Set {
		key, _, _ := strings.Cut(s, "=")
		if key == "name" || key == "schedule" || strings.HasPrefix(key, "schedule.") {
			kept = append(kept, s)
		}
	}
	return kept
}

// PrintWarnings prints each warning to stderr.
func PrintWarnings(p *session.Session, all []string) {
	for _, w := range all {
		p.Inform("warning: %s", w)
	}
}

// PrintReplyWarning prints the warning of a response from the cluster, unless the warning is empty.
func PrintReplyWarning(p *session.Session, warning string) {
	if warning != "" {
		PrintWarnings(p, []string{warning})
	}
}
