package routes_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// trainedJob runs a job with the given train section to completion, and reports its epochs as a worker does.
func (b *bench) trainedJob(id, name, train string, epochs int) {
	b.t.Helper()
	rows := make([]wire.EpochMetrics, epochs)
	for k := range rows {
		rows[k] = wire.EpochMetrics{Epoch: k + 1, Loss: 0.61234567, ValidLoss: 0.58, ValidAUC: 0.7 + float64(k%9)/100, ValidAccuracy: 0.69, Rate: 0.003, Seconds: 1.9}
	}
	spec := fmt.Sprintf("name: %s\nkind: train\ndata: {events: \"sha256:%064d\"}\ntrain: {%s}\n", name, 1, train)
	b.must(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: id, Name: name, Spec: spec},
		Stages: []wire.Stage{
			{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1, Settings: json.RawMessage(`{"train":{"epochs":100}}`)},
			{Name: "test", Kind: stagekind.Test, Run: jobfile.Batch, Tasks: 1, After: []string{"train"}},
		},
	})
	token := b.place(id + "/train/0")
	if out, err := b.api.PutEpochs(b.t.Context(), wire.PutEpochs{Task: id + "/train/0", Token: token, Epochs: rows}); err != nil || out.Err() != nil {
		b.t.Fatal(err, out.Err())
	}
	b.must(wire.CmdTaskResult, wire.TaskResult{Task: id + "/train/0", Token: token})
	b.must(wire.CmdTaskResult, wire.TaskResult{
		Task: id + "/test/0", Token: b.place(id + "/test/0"), Result: json.RawMessage(`{"test":{"auc":0.79,"accuracy":0.7,"answers":9}}`),
	})
}

// newTrainingBench returns an API whose cluster has a worker w.
func newTrainingBench(t *testing.T) *bench {
	t.Helper()
	b := newBench(t)
	b.ready()
	b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	return b
}

func TestMetricsAPI_ReturnsJobMetrics(t *testing.T) {
	b := newTrainingBench(t)
	ctx := t.Context()
	b.trainedJob("demo-a1", "demo", "lr: 0.01", 12)
	b.trainedJob("demo-a2", "demo", "lr: 0.02, epochs: 7", 3)

	m, index, err := b.api.JobMetrics(ctx, "demo", 0, 0)
	if err != nil || m.Job != "demo-a2" || len(m.Stages) != 1 || len(m.Stages[0].Epochs) != 3 || m.Stages[0].Best != 3 || m.Stages[0].Planned != 100 {
		t.Errorf("by name: %+v, %v", m, err)
	}
	for ref, want := range map[string]wire.Code{"demo-a": wire.CodeConflict, "x": wire.CodeNotFound} {
		if _, _, err := b.api.JobMetrics(ctx, ref, 0, 0); code(err) != want {
			t.Errorf("%s: %v", ref, err)
		}
		if _, err := b.api.Compare(ctx, []string{"demo-a1", ref}, true); code(err) != want {
			t.Errorf("compare with %s: %v", ref, err)
		}
	}

	// A blocking query returns when the next epoch is reported.
	b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "live-b1", Name: "live"}, Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}}})
	token := b.place("live-b1/train/0")
	if _, index, err = b.api.JobMetrics(ctx, "live-b1", 0, 0); err != nil {
		t.Fatal(err)
	}
	got := make(chan int, 1)
	go func() {
		m, _, err := b.api.JobMetrics(ctx, "live-b1", index, time.Minute)
		if err != nil {
			t.Error(err)
		}
		got <- len(m.Stages[0].Epochs)
	}()
	if _, err := b.api.PutEpochs(ctx, wire.PutEpochs{Task: "live-b1/train/0", Token: token, Epochs: []wire.EpochMetrics{{Epoch: 1}}}); err != nil {
		t.Fatal(err)
	}
	if n := <-got; n != 1 {
		t.Errorf("%d epochs, want 1", n)
	}
}

func TestCompare_ShowsOnlyDifferingSettings(t *testing.T) {
	b := newTrainingBench(t)
	ctx := t.Context()
	b.trainedJob("demo-a1", "demo", "lr: 0.01", 12)
	b.trainedJob("other-a2", "other", "lr: 0.02, epochs: 7", 3)
	b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "old-b1", Name: "old", Spec: "gone: 1"}, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})

	c, err := b.api.Compare(ctx, []string{"other", "demo-a1", "old"}, false)
	if err != nil {
		t.Fatal(err)
	}
	var settings []string
	for _, s := range c.Settings {
		settings = append(settings, fmt.Sprint(s.Key, s.Values))
	}
	if d := cmp.Diff([]string{"train.epochs[7 200 <nil>]", "train.lr[0.02 0.01 <nil>]"}, settings); d != "" {
		t.Error(d)
	}
	if r := c.Runs[1]; r.ID != "demo-a1" || r.Best.Epoch != 9 || r.Last.Epoch != 12 || r.Test.AUC != 0.79 || r.Epochs != nil || r.Stage != "train" || r.Status != wire.Done {
		t.Errorf("got %+v", r)
	}
	if r := c.Runs[2]; r.Best != nil || r.Test != nil || r.Stage != "" {
		t.Errorf("a job that trains nothing: %+v", r)
	}
	for _, refs := range [][]string{{}, {"demo", "demo-a1"}, make([]string, 501)} {
		if _, err := b.api.Compare(ctx, refs, true); code(err) != wire.CodeInvalid {
			t.Errorf("%d jobs: %v", len(refs), err)
		}
	}
}

// A comparison of many runs fits in one request, so that the web UI loads it quickly. See wire.Comparison.
func TestCompare_HandlesManyRunsInOneRequest(t *testing.T) {
	b := newTrainingBench(t)
	const runs = 200
	refs := make([]string, runs)
	for k := range refs {
		refs[k] = fmt.Sprintf("demo-%03d", k)
		b.trainedJob(refs[k], "demo", fmt.Sprintf("lr: %g, seed: %d", 0.001*float64(k%5+1), k), 100)
	}
	begin := time.Now()
	c, err := b.api.Compare(t.Context(), refs, true)
	took := time.Since(begin)
	if err != nil || len(c.Runs) != runs || len(c.Runs[199].Epochs) != 100 || len(c.Settings) != 2 {
		t.Fatalf("%d runs, settings %v, %v", len(c.Runs), c.Settings, err)
	}
	t.Logf("%d runs of 100 epochs in %v", runs, took)
}

func TestCompare_OmitsMissingJobsOnRequest(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("kept-a1", "kept", "lr: 0.01", 2)
	var c wire.Comparison
	b.get("/v1/compare?job=gone&job=kept-a1&omit_missing=true", &c)
	if len(c.Runs) != 1 {
		t.Errorf("got %d runs, want 1", len(c.Runs))
	}
	if diff := cmp.Diff([]string{"gone"}, c.Missing); diff != "" {
		t.Errorf("missing jobs (-want +got):\n%s", diff)
	}
}

func TestCompare_AveragesRunsThatDifferInTheirSeeds(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("first-a1", "first", "lr: 0.01, seed: 1", 2)
	b.trainedJob("second-a2", "second", "lr: 0.01, seed: 2", 2)
	b.trainedJob("other-a3", "other", "lr: 0.02, seed: 3", 2)
	c, err := b.api.Compare(t.Context(), []string{"first", "second", "other"}, false)
	if err != nil {
		t.Fatal(err)
	}
	want := []wire.MeanAUC{{Jobs: []string{"first-a1", "second-a2"}, Keys: []string{"train.lr"}, Mean: 0.79}}
	if diff := cmp.Diff(want, c.Means); diff != "" {
		t.Errorf("means (-want +got):\n%s", diff)
	}
}
