package routes_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestOverview_ListsRunningJobsBeforeWaitingJobs(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("ended", "ended", "lr: 0.01", 1)
	for k := range 25 {
		b.must(wire.CmdSubmitJob, wire.SubmitJob{
			Job:    wire.Job{ID: fmt.Sprint("j", k), Name: "j", Spec: "name: j"},
			Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
		})
	}
	b.place("j0/s/0")
	var o wire.Overview
	b.get("/v1/overview", &o)
	if len(o.Open) != 20 || o.OpenLeftOut != 5 || o.Open[0].ID != "j0" || o.Open[1].ID != "j24" || o.Open[0].Spec != "" || len(o.Open[0].Stages) != 1 {
		t.Errorf("%+v", o)
	}
	if o.Production == nil || o.Attention == nil {
		t.Errorf("empty lists are null: %+v", o)
	}
}

func TestMarkJob_ValidatesAndStoresNicknameAndStar(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("demo-a1", "demo", "lr: 0.01", 2)
	b.trainedJob("demo-a2", "demo", "lr: 0.02", 2)
	mark := wire.MarkJob{Nickname: new("früh-2"), Starred: new(true)}
	if _, err := b.api.MarkJob(t.Context(), "demo-a1", mark); err != nil {
		t.Fatal(err)
	}
	for want, m := range map[string]wire.MarkJob{
		"nothing to change": {}, `nickname "a/b"`: {Nickname: new("a/b")}, "note has 2001 characters": {Note: new(strings.Repeat("ü", 2001))},
	} {
		if _, err := b.api.MarkJob(t.Context(), "demo-a1", m); code(err) != wire.CodeInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	c, err := b.api.Compare(t.Context(), []string{"früh-2", "demo-a2"}, false)
	if err != nil || c.Runs[0].ID != "demo-a1" || !c.Runs[0].Marks.Starred || c.Runs[1].Nickname == "" {
		t.Errorf("%+v, %v", c, err)
	}
	var newest, older, starred []wire.JobView
	b.get("/v1/jobs?limit=1", &newest)
	b.get(fmt.Sprint("/v1/jobs?before=", newest[0].CreateIndex), &older)
	b.get("/v1/jobs?starred=true", &starred)
	if len(older) != 1 || older[0].Nickname != "früh-2" || len(starred) != 1 || starred[0].ID != "demo-a1" {
		t.Errorf("older: %+v; starred: %+v", older, starred)
	}
}

// A comparison shows an automatically chosen learning rate as null. Showing it as 0 would wrongly suggest that the rate
// explains why a run is better or worse.
func TestCompare_ShowsAutomaticLearningRateAsNull(t *testing.T) {
	b := newTrainingBench(t)
	b.trainedJob("demo-a1", "demo", "lr: 0.02}\nmodel: {kind: rekt", 2)
	b.trainedJob("demo-a2", "demo", "}\nmodel: {kind: rekt", 2)
	c, err := b.api.Compare(t.Context(), []string{"demo-a1", "demo-a2"}, false)
	if got := fmt.Sprint(c.Settings); err != nil || got != "[{train.lr [0.02 <nil>] false false}]" {
		t.Errorf("%s, %v", got, err)
	}
}

func TestOverview_OmitsStoppedModel(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", 0.1)
	expectModels := func(when string, want int) {
		t.Helper()
		var o wire.Overview
		if b.get("/v1/overview", &o); len(o.Production) != want {
			t.Errorf("%s: got %+v, want %d models", when, o.Production, want)
		}
	}
	b.must(wire.CmdPromote, wire.Promote{Model: "rasch", Version: 1, Stage: wire.Production})
	expectModels("promoted", 1)
	for range 2 {
		if _, err := b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Auto: true}); err != nil {
			t.Fatal(err)
		}
		expectModels("deployed", 1)
		b.must(wire.CmdStopDeployment, wire.StopDeployment{Model: "rasch"})
		expectModels("stopped", 0)
	}
}
