package placement_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// shortages are the resources for which the jobs of newLongQueue can wait.
var shortages = []string{"cores", "gpus", "memory"}

// newLongQueue returns a busy cluster with five waiting jobs for each worker, and one running job of lower priority. Every job is
// smaller than the job before it, so no failed request proves that a later request fails.
func newLongQueue(tb testing.TB, shortage string, workers int) *cluster {
	tb.Helper()
	c := newCluster(tb)
	busy := schedulertest.Stage("s", jobfile.Batch, workers)
	have := wire.Resources{Cores: 4, MemoryMB: 16_000}
	switch shortage {
	case "cores":
		have.Cores = 1
	case "gpus":
		have.GPUs[0] = 100
		busy.GPU = 100
	default:
		busy.Resources.MemoryMB = 12_000
	}
	for k := range workers {
		n := wire.Node{ID: fmt.Sprint("w", k), Session: "s", Resources: have, Stages: stagekind.Versions()}
		c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	}
	c.Submit("busy", 0, busy)
	c.Submit("low", -10, commands(1, 1000))
	c.Decide()

	for k := range 5 * workers {
		stage := commands(1, int64(8000-k))
		if k%2 == 1 {
			stage = elastic(1, 4)
			stage.Resources.MemoryMB = int64(8000 - k)
		}
		if shortage == "gpus" {
			stage.GPU = 100 - k*20/workers
		}
		c.Submit(fmt.Sprint("j", k), 0, stage)
	}
	return c
}

func TestDecide_SkipsOnlyFutileSearchesInALongQueue(t *testing.T) {
	for _, shortage := range shortages {
		t.Run(shortage, func(t *testing.T) {
			c := newLongQueue(t, shortage, 10)
			for range 10 {
				c.finishOneTask("busy")
				c.Node(fmt.Sprint("new", c.Index), 1)
				got, _, _ := placement.Decide(c.Store.Read(), c.Now, c.Queue)
				want, _, _ := placement.DecideExhaustively(c.Store.Read(), c.Now, c.Queue)
				c.Expect("decisions", want, got)
			}
		})
	}
}

func BenchmarkDecide_LongQueue(b *testing.B) {
	for _, shortage := range shortages {
		for _, workers := range []int{20, 200} {
			b.Run(fmt.Sprintf("%s/jobs=%d", shortage, 5*workers), func(b *testing.B) {
				c := newLongQueue(b, shortage, workers)
				for b.Loop() {
					if decisions, _, _ := placement.Decide(c.Store.Read(), c.Now, c.Queue); len(decisions) > 0 {
						b.Fatalf("decisions = %+v, want none", decisions)
					}
				}
			})
		}
	}
}
