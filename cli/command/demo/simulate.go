package demo

import (
	"cmp"
	"context"
	"path/filepath"

	"cohort/cli/samplelog"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/mask"
	"cohort/dkt/simulate"
)

// simulateStudents writes a simulated event log to dir, and makes the job read that log.
func simulateStudents(ctx context.Context, dir string, spec *jobfile.Spec) (simulate.Stats, error) {
	spec.Mask.Key = cmp.Or(spec.Mask.Key, mask.Public) // a job on real students must keep its warning
	spec.Data.Events = filepath.Join(dir, spec.Data.Events)
	return samplelog.SimulateFile(ctx, spec.Data.Events, simulate.DefaultConfig())
}
