package state_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// epochs returns the metrics of epochs with these numbers.
func epochs(numbers ...int) (all []wire.EpochMetrics) {
	for _, n := range numbers {
		all = append(all, wire.EpochMetrics{Epoch: n, Loss: 1 / float64(n+1), ValidAUC: []float64{0, 0.6, 0.8, 0.8, 0.7}[n%5], Seconds: 2})
	}
	return all
}

// metrics returns the metrics of a job's only training stage.
func (l *log) metrics(job string) wire.StageMetrics {
	l.t.Helper()
	j := l.job(job)
	m := l.s.Read().JobMetrics(nil, &j)
	if len(m.Stages) != 1 {
		l.t.Fatalf("metrics of %d stages, want 1", len(m.Stages))
	}
	return m.Stages[0]
}

func TestPutEpochs_AppendsEachEpochOnceAndInOrder(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 2)
	l.submit("j", gang(2), batch("after", "train"))
	token := l.place(true, on("j/train/0", "a"), on("j/train/1", "a"))
	put := func(task string, token uint64, numbers ...int) wire.Code {
		return l.apply(wire.CmdPutEpochs, wire.PutEpochs{Task: task, Token: token, Epochs: epochs(numbers...)}).Code
	}
	if code := put("j/train/0", token, 1, 2); code != wire.OK {
		t.Fatal(code)
	}
	before := l.metrics("j")
	for _, c := range []struct {
		task    string
		token   uint64
		numbers []int
		want    wire.Code
	}{
		{"j/train/0", token - 1, []int{3}, wire.CodeConflict}, // stale token
		{"j/train/0", token, []int{4}, wire.CodeInvalid},      // 3 is missing
		{"j/train/0", token, []int{0}, wire.CodeInvalid},      // epochs start at 1
		{"j/train/1", token, []int{1, 2, 3}, wire.OK},         // another member continues
		{"j/train/0", token, []int{1, 2, 3}, wire.OK},         // repeated after a failure
		{"j/after/0", token, []int{1}, wire.CodeConflict},     // the task is not running
		{"j/none/0", token, []int{1}, wire.CodeNotFound},      // unknown task
		{"j/train/1", token, []int{2, 3, 4, 4, 3}, wire.OK},   // repeated in one report
		{"j/train/1", token, []int{5, 7}, wire.CodeInvalid},   // a gap rejects the whole report
		{"j/train/1", token, []int{}, wire.OK},                // nothing new
	} {
		if code := put(c.task, c.token, c.numbers...); code != c.want {
			t.Errorf("%s, epochs %v: %q, want %q", c.task, c.numbers, code, c.want)
		}
	}
	m := l.metrics("j")
	if d := cmp.Diff(epochs(1, 2, 3, 4), m.Epochs); d != "" || m.Best != 2 {
		t.Errorf("best %d, %s", m.Best, d)
	}
	if d := cmp.Diff(epochs(1, 2), before.Epochs); d != "" {
		t.Errorf("an older view has changed: %s", d)
	}
}

// Epoch metrics survive a restart, and are visible to a job that reuses the result. They are deleted when training
// restarts from scratch.
func TestEpochs_AreKeptUntilTrainingRestartsFromScratch(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 2)
	stage := wire.Stage{
		Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1, Version: 1, Settings: json.RawMessage(`{"train":{"epochs":9}}`),
	}
	l.submit("j", stage)
	token := l.place(false, on("j/train/0", "a"))
	l.must(wire.CmdPutEpochs, wire.PutEpochs{Task: "j/train/0", Token: token, Epochs: epochs(1, 2)})
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/train/0", Token: token, Outputs: map[string]string{"weights": "w"}})
	l.submit("again", stage)

	var b bytes.Buffer
	if _, err := l.s.Read().WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	l.s = state.New() // simulate a restart
	if err := l.s.Restore(&b); err != nil {
		t.Fatal(err)
	}
	m := l.metrics("again")
	if len(m.Epochs) != 2 || m.Reused != "j/train" || m.Planned != 9 || m.Status != wire.Done {
		t.Errorf("of the job that reuses it: %+v", m)
	}
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j", From: "train"})
	if m := l.metrics("j"); len(m.Epochs) != 0 || m.Best != 0 {
		t.Errorf("trained from the beginning, it has epochs already: %+v", m)
	}
}

// A later rung of a trial resumes training from the previous rung, so the trial's learning curve covers both rungs.
func TestJobMetrics_MergesRungsOfTrialIntoOneCurve(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 2)
	rung := func(name, settings string, after ...string) wire.Stage {
		return wire.Stage{Name: name, Kind: stagekind.Trial, Run: jobfile.Batch, Tasks: 1, Of: "tune", After: after, Settings: json.RawMessage(settings)}
	}
	l.submit("j", fan("tune"), rung("tune.0", `{"number":0,"epochs":2}`), rung("tune.0.1", `{"number":0,"rung":1,"epochs":4}`, "tune.0"),
		rung("tune.1", `{"number":1,"epochs":2}`))
	token := l.place(false, on("j/tune.0/0", "a"))
	l.must(wire.CmdPutEpochs, wire.PutEpochs{Task: "j/tune.0/0", Token: token, Epochs: epochs(1, 2)})
	check := func(want ...int) {
		t.Helper()
		j := l.job("j")
		m := l.s.Read().JobMetrics(nil, &j)
		if len(m.Stages) != 2 || *m.Stages[0].Trial != 0 || *m.Stages[1].Trial != 1 || m.Stages[0].Stage != "tune.0.1" || m.Stages[0].Planned != 4 {
			t.Fatalf("got %+v", m.Stages)
		}
		if d := cmp.Diff(epochs(want...), m.Stages[0].Epochs); d != "" {
			t.Error(d)
		}
	}
	check(1, 2)
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/tune.0/0", Token: token})
	token = l.place(false, on("j/tune.0.1/0", "a"))
	l.must(wire.CmdPutEpochs, wire.PutEpochs{Task: "j/tune.0.1/0", Token: token, Epochs: epochs(1, 2, 3)})
	check(1, 2, 3)
}

func TestFindDataset_MatchesIDPrefix(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 1)
	l.submit("j", batch("s"), batch("t"))
	for stage, id := range map[string]string{"s": "ab1", "t": "ab2"} {
		l.must(wire.CmdTaskResult, wire.TaskResult{
			Task: "j/" + stage + "/0", Token: l.place(false, on("j/"+stage+"/0", "a")), Dataset: &wire.Dataset{ID: id},
		})
	}
	if d, candidates := l.s.Read().FindDataset(nil, "ab"); d != nil || !slices.Equal(candidates, []string{"ab1", "ab2"}) {
		t.Errorf("got %v of %v", d, candidates)
	}
	for _, ref := range []string{"ab2", "ab2x", ""} {
		if d, candidates := l.s.Read().FindDataset(nil, ref); (d != nil) != (ref == "ab2") || candidates != nil {
			t.Errorf("%q: %v of %v", ref, d, candidates)
		}
	}
}

func TestFindJob_MatchesIDPrefixAndName(t *testing.T) {
	l := newLog(t)
	for _, id := range []string{"demo-a1", "demo-a2", "demo-b1", "demo-b12", "other-c1"} {
		name, _, _ := strings.Cut(id, "-")
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: name}, Stages: []wire.Stage{batch("s")}})
	}
	for ref, want := range map[string]struct {
		id         string
		candidates []string
	}{
		"demo-a1": {"demo-a1", nil}, "demo-b1": {"demo-b1", nil}, "demo-b12": {"demo-b12", nil}, // an exact ID wins over a prefix
		"demo": {"demo-b12", nil}, "other": {"other-c1", nil}, // the newest job with that name
		"ot": {"other-c1", nil}, "demo-a": {"", []string{"demo-a1", "demo-a2"}},
		"x": {"", nil}, "": {"", nil}, "demo-a1x": {"", nil},
	} {
		j, candidates := l.s.Read().FindJob(nil, ref)
		got := ""
		if j != nil {
			got = j.ID
		}
		if got != want.id || !slices.Equal(candidates, want.candidates) {
			t.Errorf("%q is %q %v, want %q %v", ref, got, candidates, want.id, want.candidates)
		}
	}
}
