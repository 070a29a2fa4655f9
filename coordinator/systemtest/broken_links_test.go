package systemtest

import (
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// brokenPairs returns the workers that cannot reach each other, as "w1 w2".
func (c *dividedCluster) brokenPairs() (pairs []string) {
	for _, link := range state.BrokenLinks(c.view().Nodes(nil)) {
		pairs = append(pairs, link.From+" "+link.To)
	}
	return pairs
}

// recoveryTime is the simulated time that a job may take despite broken links. It is shorter than the 30 seconds for
// which a team waits for its connections.
const recoveryTime = 25 * time.Second

func TestDividedPipeline_AvoidsACutOffWorkerUntilItsLinksAreRepaired(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	withDividedCluster(t, 3, func(t *testing.T, c *dividedCluster) {
		c.net.Mute("w1", "w2")
		c.net.Mute("w1", "w3")
		c.addWeek(0)
		c.submit(3, true)
		c.awaitEndWithin(recoveryTime, wire.Done)
		if diff := gocmp.Diff([]string{"w1 w2", "w1 w3"}, c.brokenPairs()); diff != "" {
			t.Errorf("broken links (-want +got):\n%s", diff)
		}
		for _, stage := range []string{"train", "evaluate"} {
			for _, k := range c.view().Tasks(nil, c.job, stage) {
				if k.Node == "w1" {
					t.Errorf("task %s ran on w1, want w2 or w3", k.ID)
				}
			}
		}

		c.net.Heal("w1")
		c.await("the end of the reports", time.Minute, func() bool { return len(c.brokenPairs()) == 0 })
	})
}

func TestDividedPipeline_ContinuesWhenNoWorkerReachesAnother(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	withDividedCluster(t, 3, func(_ *testing.T, c *dividedCluster) {
		c.net.Mute("w1", "w2")
		c.net.Mute("w1", "w3")
		c.net.Mute("w2", "w3")
		c.addWeek(0)
		c.submit(3, true)
		c.awaitEndWithin(recoveryTime, wire.Done)
	})
}
