package bench

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/bench"
	"cohort/cli/columnflags"
	"cohort/cli/exitcode"
	"cohort/cli/importer"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/lake"
)

// eventsFlags returns --events, and the flags that describe its log. purpose is the beginning of the usage of --events.
func eventsFlags(purpose string) []cli.Flag {
	events := &cli.StringFlag{Name: "events", Usage: purpose + " the event log in `FILE`, which is read as by \"cohort data import\""}
	return append([]cli.Flag{events}, LogMappingFlags()...)
}

// LogMappingFlags returns the flags of an import that override the detected columns.
func LogMappingFlags() []cli.Flag {
	set := &cli.StringSliceFlag{Name: "set", Usage: "override a key of the log's data section with `KEY=VALUE` (repeatable)"}
	return append(columnflags.ColumnFlags(), set)
}

// logFlags returns eventsFlags, and the flags that split the log's students.
func logFlags(purpose string) []cli.Flag {
	return append(eventsFlags(purpose),
		&cli.StringFlag{
			Name: "split", Usage: "read each student's cross-validation fold from `FILE:COLUMN` (default: split the students randomly)",
		},
		&cli.IntFlag{Name: "fold", Value: 1, Usage: "use fold `N` of 5 for testing, and the next fold for validation"},
	)
}

// checkEventsFlags validates the flags that eventsFlags defines.
func checkEventsFlags(c *cli.Context) error {
	path := c.String("events")
	if path == "" {
		for _, f := range LogMappingFlags() {
			if name := f.Names()[0]; c.IsSet(name) {
				return exitcode.Usagef("--%s describes an event log: pass --events FILE", name)
			}
		}
		return nil
	}
	for _, set := range c.StringSlice("set") {
		if key, _, _ := strings.Cut(set, "="); !strings.HasPrefix(key, "data.") {
			return exitcode.Usagef("--set %s: a benchmark accepts only keys of the data section, such as data.layout", key)
		}
	}
	info, err := os.Stat(path)
	if err != nil {
		return exitcode.Usagef("--events: %v", err)
	}
	if !info.IsDir() && !info.Mode().IsRegular() {
		return exitcode.Usagef("--events %s is not a regular file or a directory", path)
	}
	return nil
}

// benchImportSpec returns the job that imports the log of --events, or nil if that flag is not set. The job's paths are
// absolute, because a benchmark runs its jobs in another directory.
func (p *program) benchImportSpec(c *cli.Context) (*jobfile.Spec, error) {
	if err := checkEventsFlags(c); err != nil || c.String("events") == "" {
		return nil, err
	}
	spec, err := importer.ImportSpec(p.Session, c, c.String("events"))
	if err != nil {
		return nil, err
	}
	for _, f := range upload.ClientFiles(&spec) {
		path, err := upload.LocateFile("", *f.Path, f.Key, f.SearchDir)
		if err != nil {
			return nil, err
		}
		*f.Path, err = filepath.Abs(path)
		if err != nil {
			return nil, err
		}
	}
	return &spec, nil
}

// setBenchEvents makes a benchmark on a cluster use the log of --events, if that flag is set.
func (p *program) setBenchEvents(c *cli.Context, b *bench.JobBenchmark) error {
	spec, err := p.benchImportSpec(c)
	if err != nil || spec == nil {
		return err
	}
	section, err := importer.ExactDataSection(spec.Data)
	if err != nil {
		return err
	}
	b.Events = spec.Data.Events
	b.Mapping = &bench.Mapping{DataSection: section, Student: spec.Data.Columns.Student, Time: spec.Data.Columns.Time}
	return nil
}

// importBenchLog reads the flags that logFlags defines, and imports the log into memory. Without --events, the result
// describes only the split.
func (p *program) importBenchLog(c *cli.Context) (bench.Log, error) {
	l := bench.Log{Events: c.String("events"), Folds: c.String("split"), Fold: c.Int("fold"), Window: 200}
	if at := strings.LastIndexByte(l.Folds, ':'); at >= 0 {
		l.Column = l.Folds[at+1:]
		l.Folds = l.Folds[:at]
	}
	spec, err := p.benchImportSpec(c)
	if err != nil || spec == nil {
		return l, err
	}
	blobs := lake.NewMemory()
	imported, err := importer.ImportInto(c.Context, *spec, blobs.Put)
	if err != nil {
		return l, err
	}
	l.Window = spec.Data.Window
	l.Imported = &bench.Imported{Blobs: blobs, Dataset: imported.DatasetID, Data: spec.Data}
	return l, nil
}
