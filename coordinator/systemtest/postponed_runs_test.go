package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// holdBackVersion3 runs the pipeline during a canary of version 2, and then lets it run every minute with schedule.min_new.
func (c *newCourse) holdBackVersion3() {
	c.t.Helper()
	const settings = "train: {epochs: 8}\ngates: {improvement: 0}"
	smallCanary := strings.NewReplacer(
		"kind: rekt", "kind: rekt, hidden: 32",
		"replicas: 1", "replicas: 1, strategy: canary, canary: [50], hold: 1h, calibration: 0",
	)
	c.store(smallCanary.Replace(fmt.Sprintf(physicsJob, settings)))
	c.run()
	c.enrol(60)
	c.run()
	c.enrol(3)
	want := wire.DescribeRolloutWait("physics", 2)
	for range 2 { // the second run skips its training
		if got := c.run().Why; got != want {
			c.t.Fatalf("reason = %q, want %q", got, want)
		}
	}
	c.store(smallCanary.Replace(waitingJob(settings)))
}

func (c *newCourse) wantCanary(base, next int) {
	c.t.Helper()
	c.await(fmt.Sprintf("a canary of version %d beside version %d", next, base), time.Minute, func() bool {
		d, _, err := c.api.Deployment(c.t.Context(), "physics", 0, 0)
		return err == nil && d.Base() == base && d.Share(next) > 0
	})
}

func TestPostponedRun_IsEvaluatedAgainAfterTheRollout(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.holdBackVersion3()
		if _, err := c.api.PromoteDeployment(t.Context(), "physics", wire.TrafficRequest{}); err != nil {
			t.Fatal(err)
		}
		c.wantOutcome("no new answers", c.nextScheduledRun(), trainsNow)
		c.wantCanary(2, 3)
		c.awaitEqualStates()
	})
}

func TestPostponedRun_IsDeployedByAWaitingRunAfterARollback(t *testing.T) {
	tiertest.SkipSlow(t)
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.holdBackVersion3()
		if _, err := c.api.RollBackDeployment(t.Context(), "physics", wire.TrafficRequest{}); err != nil {
			t.Fatal(err)
		}
		c.enrol(1)
		c.wantOutcome("1 of 63 students", c.nextScheduledRun(), waitsMore)
		c.wantCanary(1, 3)
	})
}
