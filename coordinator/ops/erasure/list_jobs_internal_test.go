package erasure

import (
	"slices"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestAwaitedJobs_OmitsEndedJobsAfterTheLastPass(t *testing.T) {
	c := schedulertest.NewCluster(t)
	found := []string{"open", "ended"}
	for _, id := range found {
		c.Submit(id, 0, schedulertest.Stage("s", jobfile.Batch, 1))
	}
	c.Must(wire.CmdStopJob, wire.StopJob{Job: "ended"})
	for isPassDue, want := range map[bool][]string{true: found, false: {"open"}} {
		if got := awaitedJobs(c.Store.Read(), found, isPassDue); !slices.Equal(got, want) {
			t.Errorf("jobs if a pass is due (%t) = %v, want %v", isPassDue, got, want)
		}
	}
}
