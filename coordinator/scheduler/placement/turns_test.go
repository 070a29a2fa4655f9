package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// parts returns the given number of trials or folds.
func parts(of string, count int) (stages []wire.Stage) {
	for k := range count {
		part := schedulertest.Stage(fmt.Sprint(of, k), jobfile.Batch, 1)
		part.Of = of
		stages = append(stages, part)
	}
	return stages
}

func TestDecide_GivesFreedCoreToWhoeverHoldsLeast(t *testing.T) {
	for name, tc := range map[string]struct {
		first    []wire.Stage
		priority int
		schedule string
		want     string
	}{
		"scheduled folds": {first: parts(jobfile.CrossStage, 9), schedule: "nightly", want: "later"},
		"trials":          {first: parts("tune", 9), want: "later"},
		"folds":           {first: parts(jobfile.CrossStage, 9), want: "later"},
		"higher priority": {first: parts("tune", 9), priority: 1, want: "first"},
		"ordinary tasks":  {first: []wire.Stage{commands(9, 0)}, want: "first"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.Node("a", 2)
			first := wire.Job{ID: "first", Priority: tc.priority, Schedule: tc.schedule}
			c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: first, Stages: tc.first})
			c.Decide()
			c.Submit("later", 0, parts("tune", 9)...)
			c.Node("b", 1)
			c.Decide()
			c.Expect("jobs", map[string][]string{"a": {"first", "first"}, "b": {tc.want}}, c.jobsByNode())
		})
	}
}

// scripts returns independent commands that each need a core and a share of a GPU.
func scripts(count, gpu int) (stages []wire.Stage) {
	for k := range count {
		s := schedulertest.Stage(fmt.Sprintf("script%d-%04d", gpu, k), jobfile.Batch, 1)
		s.Kind = stagekind.Exec
		s.Settings = []byte(`{"command":["sh"]}`)
		s.GPU = gpu
		stages = append(stages, s)
	}
	return stages
}

// chain makes each stage depend on the one before it.
func chain(stages ...wire.Stage) []wire.Stage {
	for k := range stages[1:] {
		stages[k+1].After = []string{stages[k].Name}
	}
	return stages
}

// steps returns a chain of ordinary stages.
func steps(count, gpu int) []wire.Stage {
	stages := scripts(count, gpu)
	for k := range stages {
		stages[k] = schedulertest.Stage(fmt.Sprint("step", k), jobfile.Batch, 1)
		stages[k].GPU = gpu
	}
	return chain(stages...)
}

// pipeline returns a chain of four stages, of which the second trains.
func pipeline() []wire.Stage {
	stages := steps(4, 0)
	stages[1].Kind = stagekind.Train
	return stages
}

const scheduled = "a schedule"

type submission struct {
	id, owner string // the owner may be scheduled
	stages    []wire.Stage
}

func newSharedWorker(tb testing.TB, cores, gpus int, jobs ...submission) *cluster {
	tb.Helper()
	c := newCluster(tb)
	n := wire.Node{ID: "w", Session: "s", Exec: true, Resources: wire.Resources{Cores: cores, MemoryMB: 1 << 20}, Stages: stagekind.Versions()}
	for k := range gpus {
		n.Resources.GPUs[k] = 100
	}
	for _, j := range jobs {
		c.submitAs(j)
	}
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	return c
}

func (c *cluster) submitAs(s submission) {
	c.T.Helper()
	j := wire.Job{ID: s.id}
	c.Actor = s.owner
	if s.owner == scheduled {
		j.Schedule = s.id
		c.Actor = "schedule " + s.id
	}
	c.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: s.stages})
}

// play lets all running tasks end at once, until none is left. It returns the jobs of each round's tasks, as one word for each round.
func (c *cluster) play() string {
	var rounds []string
	for c.Decide() > 0 {
		jobs := c.jobsByNode()["w"]
		slices.Sort(jobs)
		rounds = append(rounds, strings.Join(jobs, ""))
		c.Finish()
	}
	return strings.Join(rounds, " ")
}

func TestDecide_LetsOwnersAndJobsTakeTurns(t *testing.T) {
	mayUseCPU := parts("tune", 4)
	for k := range mayUseCPU {
		mayUseCPU[k].GPU = 100
		mayUseCPU[k].OrCPU = true
	}
	evaluated := func() []wire.Stage { return chain(scripts(1, 0)[0], steps(1, 0)[0]) }
	for name, tc := range map[string]struct {
		cores, gpus int
		jobs        []submission
		want        string
	}{
		"owners share one GPU": {4, 1, []submission{{"a", "x", scripts(4, 100)}, {"b", "y", scripts(2, 100)}}, "a b a b a a"},
		"an owner's jobs count together": {
			1, 0,
			[]submission{{"a", "x", scripts(1, 0)}, {"b", "x", scripts(1, 0)}, {"c", "x", scripts(1, 0)}, {"d", "y", scripts(2, 0)}},
			"a d b d c",
		},
		"short stages cost no turn":   {1, 0, []submission{{"a", "x", steps(3, 0)}, {"b", "y", scripts(2, 0)}}, "a a a b b"},
		"a training run costs a turn": {1, 0, []submission{{"a", "x", pipeline()}, {"b", "y", scripts(3, 0)}}, "a a b a a b b"},
		"a scheduled training run costs no turn": {
			1, 0, []submission{{"s", scheduled, pipeline()}, {"b", "y", scripts(2, 0)}}, "s s s s b b",
		},
		"a fold costs a turn": {1, 0, []submission{{"a", "x", parts(jobfile.CrossStage, 2)}, {"b", "y", scripts(2, 0)}}, "a b a b"},
		"a later job's short stages keep no older line waiting": {
			1, 0, []submission{{"a", "x", steps(2, 0)}, {"b", "y", scripts(1, 0)}, {"c", "x", steps(2, 0)}}, "a a b c c",
		},
		"short stages count while they run": {
			2, 0, []submission{{"a", "x", steps(1, 0)}, {"b", "x", steps(1, 0)}, {"c", "y", scripts(1, 0)}}, "ac b",
		},
		"free cores are divided":        {4, 0, []submission{{"a", "x", scripts(6, 0)}, {"b", "y", scripts(3, 0)}}, "aabb aaab a"},
		"an owner's searches alternate": {1, 0, []submission{{"a", "x", parts("tune", 3)}, {"b", "x", parts("tune", 2)}}, "a b a b a"},
		"an owner's sweeps alternate":   {1, 0, []submission{{"a", "x", scripts(3, 0)}, {"b", "x", scripts(2, 0)}}, "a b a b a"},
		"ordinary jobs run by age":      {1, 0, []submission{{"a", "x", steps(3, 0)}, {"b", "x", steps(2, 0)}}, "a a a b b"},
		"an evaluation follows its script": {
			1, 0, []submission{{"a", "x", evaluated()}, {"b", "x", evaluated()}, {"c", "x", evaluated()}}, "a a b b c c",
		},
		"cores do not count for the GPU": {
			4, 1, []submission{{"a", "x", scripts(3, 100)}, {"b", "y", scripts(12, 0)}, {"c", "y", scripts(1, 100)}}, "abbb bbbc abbb abbb",
		},
		"a stage that may use the CPU has no second line": {
			4, 0, []submission{{"a", "x", mayUseCPU}, {"b", "x", scripts(1, 0)}, {"c", "y", scripts(4, 0)}}, "aacc abcc a",
		},
		"a stage that does not fit is passed over": {
			1, 0, []submission{{"a", "x", append(scripts(1, 100), scripts(1, 0)...)}, {"b", "y", scripts(1, 0)}}, "a b",
		},
		"a retraining waits for one script": {1, 0, []submission{{"a", "x", scripts(3, 0)}, {"s", scheduled, steps(3, 0)}}, "a s s s a a"},
		"runs of schedules end in order": {
			1, 0, []submission{{"s", scheduled, chain(scripts(2, 0)...)}, {"t", scheduled, chain(scripts(2, 0)...)}}, "s s t t",
		},
		"scheduled searches go by age": {1, 0, []submission{{"s", scheduled, parts("tune", 2)}, {"t", scheduled, parts("tune", 2)}}, "s s t t"},
		"scheduled searches share cores": {
			2, 0, []submission{{"a", "x", scripts(2, 0)}, {"s", scheduled, parts("tune", 2)}, {"t", scheduled, parts("tune", 1)}}, "as as t",
		},
		"scheduled trials count in full": {4, 0, []submission{{"s", scheduled, parts("tune", 4)}, {"a", "x", scripts(4, 0)}}, "aass aass"},
		"other scheduled stages count once": {
			4, 0, []submission{{"s", scheduled, parts(jobfile.CrossStage, 4)}, {"a", "x", scripts(4, 0)}}, "asss aaas",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSharedWorker(t, tc.cores, tc.gpus, tc.jobs...)
			c.Expect("rounds", tc.want, c.play())
		})
	}
}

func TestDecide_RemembersTurnOfLineWithoutReadyStages(t *testing.T) {
	alternating := func() []wire.Stage {
		onGPU, onCPU := scripts(2, 100), scripts(1, 0)
		return chain(onGPU[0], onCPU[0], onGPU[1])
	}
	jobs := []submission{{"a", "x", alternating()}, {"b", "y", alternating()}, {"c", "z", scripts(1, 100)}}
	c := newSharedWorker(t, 4, 1, jobs...)
	c.Expect("rounds", "a ab bc a b", c.play())
}

func TestDecide_LearnsTurnsFromRunningTasksAfterFailover(t *testing.T) {
	c := newSharedWorker(t, 4, 1, submission{"a", "x", scripts(3, 100)}, submission{"b", "y", scripts(1, 100)})
	c.Decide()
	c.Queue = placement.Queue{}
	c.Decide()
	c.Finish()
	c.Expect("later rounds", "b a a", c.play())
}

func TestDecide_CountsAllCoresOfCommandInTurns(t *testing.T) {
	wide := scripts(2, 0)
	wide[0].Settings = []byte(`{"command":["sh"],"cores":4}`)
	c := newSharedWorker(t, 7, 0, submission{"a", "x", wide[:1]})
	c.Decide()
	c.submitAs(submission{"b", "x", wide[1:]})
	c.submitAs(submission{"c", "y", scripts(3, 0)})
	c.Expect("rounds", "accc b", c.play())
}

func TestDecide_ReachesStageBehindHundredsThatDoNotFit(t *testing.T) {
	c := newSharedWorker(t, 1, 0, submission{"a", "x", append(scripts(600, 100), scripts(1, 0)...)})
	c.Expect("rounds", "a", c.play())
}

func BenchmarkDecide_WideJob(b *testing.B) {
	for _, freeCores := range []int{0, 1} {
		b.Run(fmt.Sprint("free=", freeCores), func(b *testing.B) {
			c := newSharedWorker(b, 8, 0, submission{"a", "x", scripts(5000, 0)})
			c.Decide()
			for _, k := range c.Running()[:freeCores] {
				c.Must(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
			}
			for b.Loop() {
				if decisions, _, _ := placement.Decide(c.Store.Read(), c.Now, c.Queue); len(decisions) != freeCores {
					b.Fatalf("decisions = %+v, want %d", decisions, freeCores)
				}
			}
		})
	}
}
