package routes_test

import (
	"log/slog"
	"net/http/httptest"
	"testing"

	"cohort/coordinator/api/routes"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const (
	pooledFile     = "name: j\nkind: graph\npool: red\nstages: [{name: s, kind: noop}]\n"
	pooledSchedule = pooledFile + "schedule: {cron: '0 3 * * *'}\n"
)

func (b *bench) addPoolWorker(id, pool string) {
	b.t.Helper()
	node := wire.Node{ID: id, Session: "s", Pool: pool, Resources: wire.Resources{Cores: 4}, Stages: stagekind.Versions()}
	b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: node})
}

// expectPool checks the pool of the job that a request has submitted.
func (b *bench) expectPool(id string, err error, want string) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
	if j, _ := b.state.Read().Job(nil, id); j.Pool != want {
		b.t.Errorf("pool of job %s = %q, want %q", id, j.Pool, want)
	}
}

func TestSubmitJob_WarnsOfEmptyPool(t *testing.T) {
	b := newBench(t)
	b.addPoolWorker("w", "blue")
	submitted, err := b.api.Submit(t.Context(), pooledFile)
	b.expectPool(submitted.ID, err, "red")
	plan, err := b.api.Plan(t.Context(), pooledFile)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: pooledSchedule})
	if err != nil {
		t.Fatal(err)
	}
	want := b.state.Read().PoolWarning("red")
	for request, got := range map[string]string{"job": submitted.Warning, "plan": plan.Warning, "schedule": stored.Warning} {
		if got == "" || got != want {
			t.Errorf("%s: warning = %q, want %q", request, got, want)
		}
	}
}

func TestPutSchedule_PassesPoolToRunsAndBackfills(t *testing.T) {
	b := newBench(t)
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: pooledSchedule}); err != nil {
		t.Fatal(err)
	}
	run, err := b.api.TriggerSchedule(t.Context(), "j")
	b.expectPool(run.ID, err, "red")
	if _, err := b.api.Backfill(t.Context(), "j", wire.BackfillRequest{From: "2020-01-01", To: "2020-01-03", Parallel: 1}); err != nil {
		t.Fatal(err)
	}
	if got := b.state.Read().OpenBackfills()[0].Pool; got != "red" {
		t.Errorf("pool of the backfill = %q, want red", got)
	}
}

func TestSubmitBenchmark_KeepsPool(t *testing.T) {
	b := newBench(t)
	const file = "name: j\nkind: pipeline\npool: red\nsource: {kind: lake, lake: {url: /lake}}\n"
	r, err := b.api.SubmitBenchmark(t.Context(), wire.BenchmarkRequest{Spec: file})
	b.expectPool(r.ID, err, "red")
}

func TestSubmitJob_IgnoresPoolInLocalCluster(t *testing.T) {
	b := newBench(t)
	server := httptest.NewServer(routes.New(routes.Deps{
		State: b.state, Consensus: b.solo, Progress: jobview.NewProgress(), Logger: slog.New(slog.DiscardHandler), IgnoresPools: true,
	}))
	t.Cleanup(server.Close)
	b.url = server.URL
	r, err := b.client("").Submit(t.Context(), pooledFile)
	b.expectPool(r.ID, err, "")
	if r.Warning != "" {
		t.Errorf("warning = %q, want none", r.Warning)
	}
}

func TestGetJob_IgnoresWorkersOfOtherPools(t *testing.T) {
	b := newBench(t)
	b.addPoolWorker("own", "red")
	b.addWorker("idle", 4000)
	b.addWorker("suspended", 4000)
	b.must(wire.CmdSuspendNode, wire.SuspendNode{Node: "suspended", Session: "s", NodeFault: wire.NodeFault{Evidence: wire.EvidenceCheck}})
	set := wire.TuneSettings{Tune: jobfile.TuneSpec{Trials: 5, Lag: 1, Sampler: "random"}}
	b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j", Pool: "red"}, Stages: []wire.Stage{
		{Name: "tune", Kind: stagekind.Tune, Run: jobfile.Batch, Tasks: 1, Fan: true, Settings: raw(t, set)},
		{Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 1, Min: 1, After: []string{"tune"}},
	}})
	trial := wire.Stage{Name: jobfile.TrialStage("tune", 0, 0), Kind: stagekind.Trial, Run: jobfile.Batch, Of: "tune", Tasks: 1}
	b.must(wire.CmdAddStages, wire.AddStages{Job: "j", Stages: []wire.Stage{trial}})
	b.assignTo("own", "j/"+trial.Name+"/0")
	b.expectIdleNote("")
	b.addPoolWorker("spare", "red")
	b.expectIdleNote("1 worker is idle because tune.lag is 1")

	var view wire.JobView
	b.get("/v1/jobs/j", &view)
	if view.Warning != "" {
		t.Errorf("warning = %q, want none", view.Warning)
	}
}

func TestGetSchedule_NamesEmptyPoolOfWaitingRun(t *testing.T) {
	b := newBench(t)
	b.addPoolWorker("w", "blue")
	if _, err := b.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: pooledSchedule}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.api.TriggerSchedule(t.Context(), "j"); err != nil {
		t.Fatal(err)
	}
	var schedule wire.ScheduleView
	b.get("/v1/schedules/j", &schedule)
	const want = "stage s waits because no worker of pool red is ready"
	if got := schedule.History[0].Problem; got != want {
		t.Errorf("problem = %q, want %q", got, want)
	}
}
