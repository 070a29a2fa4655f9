package submit

import (
	"context"
	"errors"
	"os"

	"cohort/cli/jobtext"
	"cohort/cli/upload"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/preflight"
)

// Parse parses the job file with the given --set overrides. If the file names no item column and its local log lacks
// the default one, the returned job reads no items, and the result dropped is true.
func (f JobText) Parse(ctx context.Context, set []string) (spec jobfile.Spec, dropped bool, err error) {
	if spec, err = jobfile.ParseSpec(f.Name, f.text, set...); err != nil {
		return spec, false, jobtext.ExplainError(f.text, err)
	}
	if without, ok := jobfile.WithoutAssumedItem(f.Name, f.text, set...); ok && lacksItemColumn(ctx, spec.Data, f.Dir) {
		return without, true, nil
	}
	return spec, false, nil
}

// lacksItemColumn reports whether the events are a local log that cannot be read because it has no item column. The job
// reports all other errors.
func lacksItemColumn(ctx context.Context, data jobfile.DataSpec, dir string) bool {
	path, err := upload.LocateFile(dir, data.Events, "data.events", "")
	if err != nil || data.Events == "" {
		return false
	}
	return preflight.LacksItemColumn(CheckLocalLog(ctx, path, data))
}

// CheckLocalLog returns an error if the first rows of a file or directory cannot be read with the given data section.
func CheckLocalLog(ctx context.Context, path string, data jobfile.DataSpec) error {
	if info, err := os.Stat(path); err != nil || (!info.IsDir() && !info.Mode().IsRegular()) { // a pipe can be read only once
		return errors.Join(err, errors.New("the event log is not a file or directory"))
	}
	log, err := upload.LocalLog(ctx, path)
	if err != nil {
		return err
	}
	return preflight.Check(ctx, log, data)
}
