package periodic_test

import (
	"pgregory.net/rapid"

	"cohort/coordinator/scheduler/schedulertest"
)

// cluster adds the helpers of this package's tests to the shared fixture.
type cluster struct{ *schedulertest.Cluster }

func newCluster(t rapid.TB) *cluster { return &cluster{schedulertest.NewCluster(t)} }

func leveled(t rapid.TB, now int64) *cluster {
	c := newCluster(t)
	c.Now = now
	return c
}

const (
	hour = schedulertest.Hour
	day  = schedulertest.Day
	noon = schedulertest.Noon
)
