package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/tiertest"
)

// crashWard is a cluster of workers with four cores. Each stage whose name begins with "large" crashes its workers.
type crashWard struct {
	*ward
	processes [][]string // the workers of each process
	isSlow    bool       // the leases of a crashed process expire before it restarts
}

// newCrashWard starts the workers of a layout such as "a b+c", in which b and c share a process.
func newCrashWard(t *testing.T, layout string) *crashWard {
	t.Helper()
	w := &crashWard{ward: newWard(t)}
	for process := range strings.FieldsSeq(layout) {
		workers := strings.Split(process, "+")
		w.processes = append(w.processes, workers)
		w.restart(workers...)
	}
	return w
}

// restart starts the workers of a process after a crash.
func (w *crashWard) restart(workers ...string) {
	group := ""
	if len(workers) > 1 {
		group = fmt.Sprint("group", w.Index)
	} else if w.isSlow {
		w.lose(workers[0])
	}
	for _, id := range workers {
		w.start(id, func(n *wire.Node) {
			n.Resources.Cores = 4
			n.Group = group
		})
		w.pass(1000)
	}
}

// crashLarge crashes each process that runs a large stage, and returns the number of crashes.
func (w *crashWard) crashLarge() (crashes int) {
	for _, workers := range w.processes {
		isLarge := func(k *wire.Task) bool {
			return strings.HasPrefix(k.Stage, "large") && slices.Contains(workers, k.Node)
		}
		if slices.ContainsFunc(w.Running(), isLarge) {
			w.restart(workers...)
			crashes++
		}
	}
	return crashes
}

// settle runs the jobs to their end, and returns the number of crashes. A sound task finishes only while no large task runs,
// so it meets as many crashes as possible.
func (w *crashWard) settle() (total int) {
	for range 60 {
		crashes := w.crashLarge()
		total += crashes
		if crashes == 0 {
			w.Finish()
			w.pass(60_000)
		}
	}
	return total
}

func (w *ward) wantJob(id string, want wire.Status) *wire.Job {
	w.T.Helper()
	j, _ := w.Store.Read().Job(nil, id)
	if j.Status != want {
		w.T.Fatalf("job %s: got %s (%s), want %s", id, j.Status, j.Reason, want)
	}
	return j
}

func elasticTraining(name string, minimum int) wire.Stage {
	s := schedulertest.Stage(name, jobfile.Elastic, 3)
	s.Kind = stagekind.Train
	s.Min = minimum
	return s
}

func stageShapes(name string) map[string][]wire.Stage {
	return map[string][]wire.Stage{
		"task":     {schedulertest.Stage(name, jobfile.Batch, 1)},
		"tasks":    {schedulertest.Stage(name, jobfile.Batch, 6)},
		"gang":     {schedulertest.Stage(name, jobfile.Gang, 2)},
		"elastic":  {elasticTraining(name, 1)},
		"minimum":  {elasticTraining(name, 2)},
		"parallel": {schedulertest.Stage(name+"1", jobfile.Batch, 1), schedulertest.Stage(name+"2", jobfile.Batch, 1)},
	}
}

func TestCrashLimit_FailsOnlyTheLargeJob(t *testing.T) {
	t.Parallel()
	for _, layout := range []string{"a", "a b", "a b c d e", "a+b", "a+b+c+d+e"} {
		for largeShape, large := range stageShapes("large") {
			for soundShape, sound := range stageShapes("sound") {
				for _, isSlow := range []bool{false, true} {
					t.Run(fmt.Sprintf("%s/%s beside %s/slow=%t", layout, largeShape, soundShape, isSlow), func(t *testing.T) {
						if strings.Contains(layout, "e") {
							tiertest.SkipRepetition(t, "the layouts with fewer workers")
						}
						w := newCrashWard(t, layout)
						w.isSlow = isSlow
						checkOnlyLargeJobFails(t, w, large, sound)
					})
				}
			}
		}
	}
}

func checkOnlyLargeJobFails(t *testing.T, w *crashWard, large, sound []wire.Stage) {
	t.Helper()
	w.Submit("replicas", 0, wire.Stage{Name: "serve", Kind: stagekind.Serve, Run: jobfile.Service, Tasks: 2})
	w.Submit("earlier", 0, sound...)
	w.Submit("large", 0, large...)
	w.Submit("later", 0, sound...)
	w.pass(1)
	if got, limit := w.settle(), 6*len(w.processes)*len(large); got > limit {
		t.Errorf("got %d crashes, want at most %d", got, limit)
	}
	if j := w.wantJob("large", wire.Failed); !strings.Contains(j.Reason, "memory") {
		t.Errorf("got the reason %q, want a mention of memory", j.Reason)
	}
	w.wantJob("earlier", wire.Done)
	w.wantJob("later", wire.Done)
	if got := len(w.Running()); got != 2 {
		t.Errorf("got %d running replicas, want 2", got)
	}
}

func TestCrashLimit_FailsOnlyTheLargeTrial(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a")
	stages := []wire.Stage{
		schedulertest.Stage("study", jobfile.Batch, 1),
		schedulertest.Stage("large", jobfile.Gang, 1),
		schedulertest.Stage("sound", jobfile.Gang, 1),
	}
	stages[0].Fan = true
	stages[1].Of = "study"
	stages[2].Of = "study"
	w.Submit("tune", 0, stages...)
	w.settle()
	w.wantJob("tune", wire.Running)
	for name, want := range map[string]wire.Status{"large": wire.Failed, "sound": wire.Done} {
		if s, _ := w.Store.Read().Stage(nil, "tune", name); s.Status != want {
			t.Errorf("trial %s: got %s, want %s", name, s.Status, want)
		}
	}
}

func TestCrashLimit_IgnoresLostMachinesAndCrashesWithProgress(t *testing.T) {
	t.Parallel()
	for name, incident := range map[string]func(w *ward, k *wire.Task, count int){
		"replaced spot instances": func(w *ward, k *wire.Task, count int) {
			w.lose(k.Node)
			w.start(fmt.Sprint("spot", count), nil)
		},
		"returning spot instances": func(w *ward, k *wire.Task, _ int) {
			w.lose(k.Node)
			w.start(k.Node, func(n *wire.Node) { n.CleanStart = true })
		},
		"partitions": func(w *ward, k *wire.Task, _ int) {
			w.lose(k.Node)
			w.registerAgain(k.Node, func(n *wire.Node) { n.Session += "+" })
		},
		"drains": func(w *ward, k *wire.Task, _ int) {
			w.Apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: k.Node, Status: wire.NodeDraining})
			w.crash(k.Node)
		},
		"checkpoints": func(w *ward, k *wire.Task, count int) {
			w.Apply(wire.CmdPutCheckpoint, wire.PutCheckpoint{Task: k.ID, Token: k.Token, Checkpoint: wire.Checkpoint{Step: count}})
			w.crash(k.Node)
		},
		"epochs": func(w *ward, k *wire.Task, count int) {
			w.Apply(wire.CmdPutEpochs, wire.PutEpochs{Task: k.ID, Token: k.Token, Epochs: []wire.EpochMetrics{{Epoch: count}}})
			w.crash(k.Node)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWard(t, "a")
			job := w.run(elasticTraining("train", 1))
			for count := range 20 {
				incident(w, w.Running()[0], count+1)
				w.pass(1)
				w.wantJob(job, wire.Running)
			}
		})
	}
}

func TestCrashLimit_StartsOverWhenATaskSucceeds(t *testing.T) {
	t.Parallel()
	w := newWard(t, "a")
	job := w.run(schedulertest.Stage("many", jobfile.Batch, 10))
	for range 10 {
		w.crash("a")
		w.Finish()
		w.pass(1)
	}
	w.wantJob(job, wire.Done)
}

func TestCrashLimit_CountsOneIncidentOnce(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a b c d e f")
	job := w.run(schedulertest.Stage("many", jobfile.Batch, 24))
	for _, workers := range w.processes {
		w.restart(workers...)
	}
	w.wantJob(job, wire.Running)
}

func TestCrashLimit_IsHigherWhileAMemberSurvives(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a b c")
	job := w.run(elasticTraining("train", 1))
	for range 12 {
		w.wantJob(job, wire.Running)
		w.restart("a")
		w.restart("b")
	}
	w.wantJob(job, wire.Failed)
}

func TestCrashLimit_MovesAJobOffASickWorker(t *testing.T) {
	t.Parallel()
	for shape, stages := range stageShapes("sound") {
		t.Run(shape, func(t *testing.T) {
			w := newCrashWard(t, "healthy")
			w.run(schedulertest.Stage("busy", jobfile.Batch, 4))
			w.Submit("sound", 0, stages...)
			for range 20 {
				w.restart("sick")
			}
			if reason := w.Store.Read().Waiting("sound")[0].Reason; !strings.Contains(reason, "sick") {
				t.Errorf("got the reason %q, want a mention of the sick worker", reason)
			}
			w.settle()
			w.wantJob("sound", wire.Done)
		})
	}
}

func TestCrashLimit_DoesNotWaitForAWorkerThatIsTooSmall(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a")
	w.start("small", nil)
	s := schedulertest.Stage("large", jobfile.Batch, 1)
	s.Resources.Cores = 2
	job := w.run(s)
	w.settle()
	w.wantJob(job, wire.Failed)
}

func TestCrashLimit_StartsOverAfterARetry(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a")
	job := w.run(schedulertest.Stage("large", jobfile.Batch, 1))
	for range 2 {
		if got := w.settle(); got != 4 {
			t.Errorf("got %d crashes, want 4", got)
		}
		w.wantJob(job, wire.Failed)
		w.Apply(wire.CmdRetryJob, wire.RetryJob{Job: job})
	}
}

func TestCrashLimit_StoresNothingBelowItsFeatureLevel(t *testing.T) {
	t.Parallel()
	w := &crashWard{ward: newWardAtLevel(t, featurelevel.CrashLimits-1)}
	job := w.run(single())
	for range 10 {
		w.restart("a", "b")
	}
	w.registerAgain("a", func(n *wire.Node) { n.CleanStart = true })
	w.wantJob(job, wire.Running)
	s, _ := w.Store.Read().Stage(nil, job, "only")
	if n := w.worker("a"); s.Interruptions != nil || n.Group != "" || n.CleanStart {
		t.Errorf("got %+v and %+v, want none of the new fields", s.Interruptions, n)
	}
}

func TestDecide_ReservesAWorkerForAnIsolatedStage(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a")
	isolated := w.run(single())
	w.restart("a")
	w.Submit("urgent", 1, single())
	w.restart("a") // isolates the first job, which now waits for the urgent job
	later := w.run(single())
	w.wantJob(later, wire.Pending)
	w.Finish()
	w.pass(1)
	if tasks := w.Running(); len(tasks) != 1 || tasks[0].Job != isolated {
		t.Errorf("got %d running tasks, want only the task of %s", len(tasks), isolated)
	}
}

func TestDecide_PreemptsAnIsolatedStage(t *testing.T) {
	t.Parallel()
	w := newCrashWard(t, "a")
	w.run(elasticTraining("train", 1))
	w.restart("a")
	w.restart("a")
	w.Submit("urgent", 1, single())
	w.pass(1)
	if tasks := w.Running(); len(tasks) != 1 || tasks[0].Recalled == "" {
		t.Errorf("got %d running tasks, want only the recalled task", len(tasks))
	}
}
