package placement_test

import (
	"math"
	"testing"

	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// growthTest simulates an elastic stage whose members report their pace.
type growthTest struct {
	*roundTest
	growth placement.Growth
	// step returns the time of a step, and the part of it in which a member computes, in milliseconds.
	step  func(members float64) (total, compute float64)
	share func(node string) int
}

func newGrowthTest(t *testing.T, minTasks, workers int, step func(float64) (float64, float64)) *growthTest {
	return &growthTest{newRoundTest(t, minTasks, workers), placement.Growth{}, step, func(string) int { return 1 }}
}

// settle lets the stage train until the leader changes nothing, and returns the sizes of its rounds and its limit.
func (c *growthTest) settle() (sizes []int, limit int) {
	for range 20 {
		c.Decide()
		for _, k := range c.Running() {
			if k.Recalled == "" && c.round().Rank(k.ID) < 0 {
				c.request(k, 0, "")
			}
		}
		r := c.form()
		c.leave()
		c.Decide()
		total, compute := c.step(float64(len(r.Members)))
		pace := wire.Pace{Round: r.Number, StepNS: int64(1e6 * total), ComputeNS: int64(1e6 * compute)}
		for _, m := range r.Members {
			pace.Shares = append(pace.Shares, c.share(m.Node))
		}
		sizes = append(sizes, len(r.Members))
		decisions := placement.LimitGrowth(c.Store.Read(), map[[2]string]wire.Pace{{"j", "train"}: pace}, c.requests, c.growth, c.Now)
		if len(decisions) == 0 {
			c.Expect("running tasks", len(r.Members), len(c.Running()))
			s, _ := c.Store.Read().Stage(nil, "j", "train")
			return sizes, s.Limit
		}
		if out := c.Apply(decisions[0].Number, decisions[0].Body); out.Code != wire.OK {
			c.T.Fatalf("a decision was refused: %s", out.Error)
		}
	}
	c.T.Fatalf("the stage does not settle: %v", sizes)
	return nil, 0
}

// stepOf returns a step that divides its work among the members, and costs a fixed time plus a time for each peer.
func stepOf(work, exchange, peer float64) func(float64) (float64, float64) {
	return func(w float64) (float64, float64) { return work/w + math.Min(w-1, 1)*exchange + peer*(w-1), work / w }
}

func TestLimitGrowth_SettlesOnTheFastestSize(t *testing.T) {
	for name, c := range map[string]struct {
		minTasks int
		step     func(float64) (float64, float64)
		sizes    []int
		limit    int
	}{
		"every worker helps":      {1, stepOf(640, 1, 0.1), []int{64}, 0},
		"small batch":             {1, stepOf(3, 0.5, 0.1), []int{64, 32, 16, 8, 4, 2, 4}, 4},
		"the probe was slower":    {1, stepOf(30, 4, 0.05), []int{64, 32, 16, 8, 16}, 16},
		"waiting, but faster":     {1, stepOf(256, 5, 0), []int{64, 32, 64}, 0},
		"slow network":            {1, stepOf(3, 50, 1), []int{64, 32, 16, 8, 4, 2, 1}, 1},
		"never below train's min": {12, stepOf(3, 50, 1), []int{64, 32, 16, 12}, 12},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGrowthTest(t, c.minTasks, 64, c.step)
			sizes, limit := g.settle()
			g.Expect("sizes", c.sizes, sizes)
			g.Expect("limit", c.limit, limit)
		})
	}
}

func TestLimitGrowth_KeepsTheFastestWorkers(t *testing.T) {
	c := newGrowthTest(t, 1, 4, stepOf(3, 50, 1))
	c.share = func(node string) int { return map[string]int{"c": 700}[node] + 75 }
	c.settle()
	c.Expect("workers", map[string]int{"c": 1}, c.granted("j"))
}

func TestLimitGrowth_RemeasuresAfterMeasurementsExpire(t *testing.T) {
	c := newGrowthTest(t, 1, 12, stepOf(3, 50, 1))
	c.settle()
	c.step = stepOf(30, 1, 0)
	_, limit := c.settle()
	c.Expect("limit soon after the network has recovered", 1, limit)
	c.Now += 11 * 60_000
	sizes, limit := c.settle()
	c.Expect("sizes later", []int{1, 2, 4, 8, 12}, sizes)
	c.Expect("limit later", 0, limit)
}

// Two members that cannot reach each other would never complete a step.
func TestLimitGrowth_LiftsTheLimitDuringAPartition(t *testing.T) {
	c := newGrowthTest(t, 2, 8, stepOf(3, 50, 1))
	c.settle()
	members := c.Running()
	c.request(members[0], 0, members[1].ID)
	for _, d := range placement.LimitGrowth(c.Store.Read(), nil, c.requests, c.growth, c.Now) {
		c.Apply(d.Number, d.Body)
	}
	c.Decide()
	c.Expect("tasks before and during the partition", []int{2, 8}, []int{len(members), len(c.Running())})
}

func TestLimitGrowth_TriesFewerGPUsEvenIfComputeBound(t *testing.T) {
	step := func(members float64) (total, compute float64) { return 10 + members/2, 10 } // launches take the same time for any share
	for name, c := range map[string]struct {
		gpu, minTasks int
		sizes         []int
	}{"GPUs": {100, 1, []int{8, 4, 2, 1}}, "GPUs with a minimum": {100, 3, []int{8, 4, 3}}, "CPUs": {0, 1, []int{8}}} {
		t.Run(name, func(t *testing.T) {
			r := &roundTest{newCluster(t), map[string]placement.PendingRequest{}, placement.Rounds{}}
			for k := range 8 {
				r.GPUNode(string(rune('a'+k)), 2, 1)
			}
			s := elastic(c.minTasks, 8)
			s.GPU = c.gpu
			r.Submit("j", 0, s)
			g := &growthTest{r, placement.Growth{}, step, func(string) int { return 1 }}
			sizes, _ := g.settle()
			g.Expect("sizes", c.sizes, sizes)
		})
	}
}
