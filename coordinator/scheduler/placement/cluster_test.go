package placement_test

import (
	"pgregory.net/rapid"

	"cohort/coordinator/scheduler/schedulertest"
)

// cluster adds the helpers of this package's tests to the shared fixture.
type cluster struct{ *schedulertest.Cluster }

func newCluster(t rapid.TB) *cluster { return &cluster{schedulertest.NewCluster(t)} }

func newClusterAtLevel(t rapid.TB, level int) *cluster {
	return &cluster{schedulertest.NewClusterAtLevel(t, level)}
}
