package state_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// trainingLog drives the training stage of job j. The workers a, b and c run its tasks 0, 1 and 2.
type trainingLog struct{ *log }

func newTrainingLog(t *testing.T, level int) trainingLog {
	t.Helper()
	l := trainingLog{newLog(t)}
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	l.submit("j", wire.Stage{Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 3, Min: 1, Retries: 1})
	for _, node := range []string{"a", "b", "c"} {
		l.startWorker(node)
	}
	return l
}

func taskOn(node string) string { return state.TaskID("j", "train", int(node[0]-'a')) }

func (l trainingLog) startWorker(node string) {
	l.node(node, "s-"+node, 1)
	l.place(false, on(taskOn(node), node))
}

func (l trainingLog) tokenOn(node string) wire.TokenOf {
	return wire.TokenOf{Task: taskOn(node), Token: l.task(taskOn(node)).Token}
}

func (l trainingLog) formRound(nodes ...string) (number uint64) {
	s, _ := l.s.Read().Stage(nil, "j", "train")
	c := wire.FormRound{Job: "j", Stage: "train", After: s.Round}
	for _, node := range nodes {
		c.Members = append(c.Members, l.tokenOn(node))
	}
	l.must(wire.CmdFormRound, c)
	return l.training().Round
}

func (l trainingLog) reportSteps(node string, steps wire.RoundSteps) {
	held := l.tokenOn(node)
	l.must(wire.CmdPutEpochs, wire.PutEpochs{Task: held.Task, Token: held.Token, Steps: &steps})
}

func (l trainingLog) endTask(node string, result wire.TaskResult) {
	held := l.tokenOn(node)
	result.Task = held.Task
	result.Token = held.Token
	l.must(wire.CmdTaskResult, result)
}

func (l trainingLog) kill(node string) {
	l.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: node, Status: wire.NodeDown})
}

func (l trainingLog) training() *wire.TrainingView {
	job := l.job("j")
	return jobview.Of(l.s.Read(), nil, &job, jobview.AllStages).Training
}

// checkWorkers compares the history with lines such as "a 1-10 50% lost".
func (l trainingLog) checkWorkers(want ...string) {
	l.t.Helper()
	var got []string
	for _, w := range l.training().Workers {
		got = append(got, fmt.Sprintf("%s %d-%d %.0f%% %s", w.Node, w.FirstStep, w.LastStep, 100*w.Fraction, w.Left))
	}
	if d := cmp.Diff(want, got); d != "" {
		l.t.Errorf("workers (-want +got):\n%s", d)
	}
}

func TestWorkerHistory_CreditsEachWorkerWithItsSteps(t *testing.T) {
	l := newTrainingLog(t, featurelevel.WorkerHistories)
	first := l.formRound("a", "b")
	l.reportSteps("a", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 1})
	second := l.formRound("a", "b", "c")
	shares := map[string]int{taskOn("a"): 500, taskOn("b"): 250, taskOn("c"): 250}
	l.reportSteps("c", wire.RoundSteps{Round: second, FirstStep: 21, LastStep: 21, Shares: shares})
	l.kill("a")
	third := l.formRound("b", "c")
	shares = map[string]int{taskOn("b"): 750, taskOn("c"): 250}
	l.reportSteps("b", wire.RoundSteps{Round: third, FirstStep: 61, LastStep: 100, Shares: shares})
	l.endTask("b", wire.TaskResult{})
	l.checkWorkers("a 1-60 30% lost", "b 1-100 50% finished", "c 21-100 20% finished")

	job := l.job("j")
	stage := jobview.Of(l.s.Read(), nil, &job, jobview.AllStages).Stages[0]
	if d := cmp.Diff([]string{"a", "b", "c"}, stage.Workers); d != "" {
		t.Errorf("the stage's workers (-want +got):\n%s", d)
	}
}

func TestWorkerHistory_IgnoresRepeatedAndLateReports(t *testing.T) {
	l := newTrainingLog(t, featurelevel.WorkerHistories)
	first := l.formRound("a", "b")
	l.reportSteps("a", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 10})
	l.reportSteps("b", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 10})
	l.reportSteps("b", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 1})
	second := l.formRound("a")
	l.reportSteps("a", wire.RoundSteps{Round: second, FirstStep: 11, LastStep: 20, Shares: map[string]int{taskOn("a"): 1000}})
	l.reportSteps("b", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 10, Shares: map[string]int{taskOn("a"): 500}})
	l.reportSteps("a", wire.RoundSteps{Round: second, FirstStep: 11, LastStep: 25})
	l.checkWorkers("a 1-25 80% ", "b 1-10 20% lost")
}

func TestWorkerHistory_FollowsTrainingBackToCheckpoint(t *testing.T) {
	l := newTrainingLog(t, featurelevel.WorkerHistories)
	first := l.formRound("a")
	l.reportSteps("a", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 50})
	l.kill("a")
	second := l.formRound("b")
	l.reportSteps("b", wire.RoundSteps{Round: second, FirstStep: 31, LastStep: 31})
	third := l.formRound("c")
	l.reportSteps("c", wire.RoundSteps{Round: third, FirstStep: 41, LastStep: 80})
	l.checkWorkers("a 1-50 50% lost", "b 31-40 10% lost", "c 41-80 40% ")
	if got := l.training().Rewound; got != 20 {
		t.Errorf("rewound steps = %d, want 20", got)
	}
	if got := l.training().Members[0].Share; got != 1000 {
		t.Errorf("share of the last member = %d, want 1000", got)
	}
}

func TestWorkerHistory_RecordsHowWorkerLeft(t *testing.T) {
	recall := func(l trainingLog) {
		l.must(wire.CmdRecallTasks, wire.RecallTasks{Tasks: []wire.TokenOf{l.tokenOn("b")}, Reason: "preempted"})
		l.formRound("a")
	}
	suspend := func(l trainingLog) { l.formRound() }
	fail := func(cause wire.Cause) func(trainingLog) {
		return func(l trainingLog) { l.endTask("b", wire.TaskResult{Error: "ended", Cause: cause}) }
	}
	for _, c := range []struct {
		name   string
		leave  func(trainingLog)
		want   wire.Departure
		reason string
	}{
		{name: "killed", leave: func(l trainingLog) { l.kill("b") }, want: wire.WorkerLost},
		{name: "silent", leave: func(l trainingLog) { l.formRound("a") }, want: wire.WorkerLost},
		{name: "recalled", leave: recall, want: wire.WorkerReleased, reason: "preempted"},
		{name: "below the minimum", leave: suspend, want: wire.WorkerReleased, reason: "released, because too few workers remain"},
		{name: "shut down", leave: fail(wire.CauseDrain), want: wire.WorkerReleased},
		{name: "retried", leave: fail(wire.CauseTask), want: wire.WorkerFailed},
		{name: "fatal error", leave: fail(wire.CauseFatal), want: wire.WorkerFailed},
		{name: "stopped", leave: func(l trainingLog) { l.must(wire.CmdStopJob, wire.StopJob{Job: "j"}) }, want: wire.WorkerStopped},
		{name: "peer finished", leave: func(l trainingLog) { l.endTask("a", wire.TaskResult{}) }, want: wire.WorkerFinished},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newTrainingLog(t, featurelevel.WorkerHistories)
			l.formRound("a", "b")
			c.leave(l)
			got := l.training().Workers[1]
			if got.Left != c.want {
				t.Errorf("left = %q, want %q", got.Left, c.want)
			}
			if got.Reason != c.reason {
				t.Errorf("reason = %q, want %q", got.Reason, c.reason)
			}
		})
	}
}

func TestWorkerHistory_DropsOldestDepartures(t *testing.T) {
	const kept, restarts = 64, 70
	l := newTrainingLog(t, featurelevel.WorkerHistories)
	for step := range int64(restarts) {
		round := l.formRound("a", "b")
		l.reportSteps("a", wire.RoundSteps{Round: round, FirstStep: step + 1, LastStep: step + 1})
		l.kill("b")
		l.startWorker("b")
	}
	l.formRound("a")
	got := l.training()
	if len(got.Workers) != 1+kept {
		t.Fatalf("%d entries, want %d", len(got.Workers), 1+kept)
	}
	if got.WorkersOmitted != restarts-kept {
		t.Errorf("%d omitted entries, want %d", got.WorkersOmitted, restarts-kept)
	}
	if fraction := got.Workers[0].Fraction; fraction != 0.5 {
		t.Errorf("fraction of the worker that stayed = %v, want 0.5", fraction)
	}
	if step := got.Workers[1].FirstStep; step != restarts-kept+1 {
		t.Errorf("the oldest departed worker began at step %d, want %d", step, restarts-kept+1)
	}
}

func TestWorkerHistory_KeepsRecoveriesAndPaceOfSeveralWorkers(t *testing.T) {
	l := newTrainingLog(t, featurelevel.WorkerHistories)
	first := l.formRound("a", "b")
	recovery := wire.Membership{Twice: 1, Recoveries: 1, LastMS: 700, WorstMS: 700}
	shared := &wire.Pace{StepNS: 400, ComputeNS: 300, Shares: []int{500, 500}}
	l.reportSteps("a", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 9, Recovery: recovery, Pace: shared})
	second := l.formRound("c")
	alone := &wire.Pace{StepNS: 400, ComputeNS: 390, Shares: []int{1000}}
	l.reportSteps("c", wire.RoundSteps{Round: second, FirstStep: 10, LastStep: 20, Pace: alone})

	got := *l.training()
	got.Members = nil
	got.Workers = nil
	want := wire.TrainingView{
		Stage: "train", Round: second, Rounds: 2, Twice: 1, Recoveries: 1, LastMS: 700, WorstMS: 700, WaitFraction: 0.25, WaitWorkers: 2,
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("training (-want +got):\n%s", d)
	}
}

func TestWorkerHistory_BeginsWithFirstRoundAfterUpgrade(t *testing.T) {
	l := newTrainingLog(t, featurelevel.WorkerHistories-1)
	first := l.formRound("a")
	l.reportSteps("a", wire.RoundSteps{Round: first, FirstStep: 1, LastStep: 30})
	if stored := l.s.Read().StoredEpochs("j"); len(stored) > 0 {
		t.Errorf("the previous level stores %+v, want no record", stored[0])
	}
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.WorkerHistories})
	l.formRound("a", "b", "c") // breaks before its first step
	third := l.formRound("a", "b")
	l.reportSteps("a", wire.RoundSteps{Round: third, FirstStep: 41, LastStep: 50})
	l.checkWorkers("a 41-50 50% ", "b 41-50 50% ", "c 0-0 0% lost")
}
