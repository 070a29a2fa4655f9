package metrics_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/metrics"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

type cluster struct {
	t     *testing.T
	s     *state.Store
	index uint64
}

func (c *cluster) must(n wire.Number, body any) {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.index++
	env.Time = 1_000_000 + int64(c.index)*1000
	if out := c.s.Apply(c.index, env); out.Code != wire.OK {
		c.t.Fatalf("command %d: %s", n, out.Error)
	}
}

func (c *cluster) done(job, stage string, result string) {
	c.t.Helper()
	task := job + "/" + stage + "/0"
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w1", Session: "s", Granted: wire.Resources{Cores: 1}}}})
	c.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: c.index, Result: json.RawMessage(result)})
}

func stage(name string, kind stagekind.Kind, after ...string) wire.Stage {
	return wire.Stage{Name: name, Kind: kind, Run: jobfile.Batch, Tasks: 1, After: after}
}

// busy returns a cluster with a finished job, a running training job and an open incident.
func busy(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{t: t, s: state.New()}
	c.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	c.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w1", Session: "s", Resources: wire.Resources{Cores: 4}, Stages: stagekind.Versions()}})
	c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "weekly-1", Name: "weekly"}, Stages: []wire.Stage{
		stage("validate", stagekind.Validate), stage("tune.0", stagekind.Trial, "validate"), stage("tune", stagekind.Tune, "tune.0"),
	}})
	c.done("weekly-1", "validate", `{"validation":{"ok":true,"events":90,"quarantined":7,"rejected":3}}`)
	c.done("weekly-1", "tune.0", `{}`)
	c.done("weekly-1", "tune", `{}`)
	c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "weekly-2", Name: "weekly"}, Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Min: 1, Tasks: 1}, stage("other", stagekind.Noop)}})
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "weekly-2/train/0", Node: "w1", Session: "s", Granted: wire.Resources{Cores: 3}}}})
	c.must(wire.CmdFormRound, wire.FormRound{Job: "weekly-2", Stage: "train", Lost: 2, Members: []wire.TokenOf{{Task: "weekly-2/train/0", Token: c.index}}})
	c.must(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{{ID: "a", Rule: "r", Status: wire.AlertFiring, Since: 1}}})
	return c
}

func (c *cluster) source(leads bool) metrics.Source {
	return metrics.Source{
		State: c.s, Leads: func() bool { return leads },
		Raft: func() consensus.Stats {
			return consensus.Stats{Leader: leads, Term: 3, Applied: 9, Last: 10, Snapshot: 5, Voters: 1}
		},
		Live: func(string) map[int]wire.LiveStats {
			return map[int]wire.LiveStats{1: {Requests: 50, Errors: 1, P99MS: 20, Predicted: 6, Right: 5, Answers: 10}}
		},
		Progress: func(job string) []wire.Progress {
			if job != "weekly-2" {
				return nil
			}
			return []wire.Progress{
				{Task: "weekly-2/train/0", Epoch: 2, Epochs: 5, Loss: 0.5, ValidAUC: 0.75, Norm: 0.25, Rate: 1000, Membership: &wire.Membership{Twice: 1, Recoveries: 2, WorstMS: 250}},
				{Task: "weekly-2/train/1", Epoch: 1, Epochs: 5, Loss: 0.6, Rate: 900, Membership: &wire.Membership{Recoveries: 1, WorstMS: 500}},
				{Task: "weekly-2/other/0"},
				{Task: "weekly-2/tune.3/0", Epoch: 9, Epochs: 9, ValidAUC: 0.99},
			}
		},
	}
}

func TestCollector_ExportsClusterMetricsOnLeader(t *testing.T) {
	t.Parallel()
	want := `
# HELP cohort_training_valid_auc Validation AUC after the last completed epoch, or of the finished model.
# TYPE cohort_training_valid_auc gauge
cohort_training_valid_auc{job_id="weekly-2",job_name="weekly",stage="train"} 0.75
# HELP cohort_training_epoch Number of epochs started.
# TYPE cohort_training_epoch gauge
cohort_training_epoch{job_id="weekly-2",job_name="weekly",stage="train"} 2
# HELP cohort_training_gradient_norm L2 norm of the gradient before clipping, at the end of the last epoch.
# TYPE cohort_training_gradient_norm gauge
cohort_training_gradient_norm{job_id="weekly-2",job_name="weekly",stage="train"} 0.25
# HELP cohort_training_losses_total Number of workers lost during training.
# TYPE cohort_training_losses_total counter
cohort_training_losses_total{job_id="weekly-2",job_name="weekly",stage="train"} 2
# HELP cohort_training_longest_recovery_seconds Longest training interruption caused by the loss of a worker.
# TYPE cohort_training_longest_recovery_seconds gauge
cohort_training_longest_recovery_seconds{job_id="weekly-2",job_name="weekly",stage="train"} 0.5
# HELP cohort_data_quarantined_events Number of events that the last data validation quarantined.
# TYPE cohort_data_quarantined_events gauge
cohort_data_quarantined_events{job_name="weekly"} 7
# HELP cohort_pipeline_last_duration_seconds Duration of the pipeline's last successful run.
# TYPE cohort_pipeline_last_duration_seconds gauge
cohort_pipeline_last_duration_seconds{job_name="weekly"} 6
# HELP cohort_worker_cores CPU cores of ready workers. The 'use' label is either 'used' (reserved by tasks) or 'free'.
# TYPE cohort_worker_cores gauge
cohort_worker_cores{use="free"} 1
cohort_worker_cores{use="used"} 3
# HELP cohort_tune_trials Number of trials of a hyperparameter search, by status.
# TYPE cohort_tune_trials gauge
cohort_tune_trials{job_id="weekly-1",job_name="weekly",status="done"} 1
# HELP cohort_alerts Number of open incidents, by rule and status.
# TYPE cohort_alerts gauge
cohort_alerts{rule="r",status="firing"} 1
# HELP cohort_state_commands_total Raft commands applied since the process started. For example, 'assign' commands assign tasks to workers, and 'task_result' commands record task results.
# TYPE cohort_state_commands_total counter
cohort_state_commands_total{command="assign"} 4
cohort_state_commands_total{command="feature_level"} 1
cohort_state_commands_total{command="form_round"} 1
cohort_state_commands_total{command="put_alerts"} 1
cohort_state_commands_total{command="register_node"} 1
cohort_state_commands_total{command="submit_job"} 2
cohort_state_commands_total{command="task_result"} 3
`
	err := testutil.CollectAndCompare(metrics.New(busy(t).source(true)), strings.NewReader(want),
		"cohort_training_valid_auc", "cohort_training_epoch", "cohort_training_gradient_norm", "cohort_training_losses_total", "cohort_training_longest_recovery_seconds", "cohort_data_quarantined_events", "cohort_pipeline_last_duration_seconds",
		"cohort_worker_cores", "cohort_tune_trials", "cohort_alerts", "cohort_state_commands_total")
	if err != nil {
		t.Error(err)
	}
}

// A new leader has no progress reports from workers, so it exports the stored epochs.
func TestCollector_ExportsStoredEpochsOnNewLeader(t *testing.T) {
	t.Parallel()
	c := busy(t)
	k, _ := c.s.Read().Task(nil, "weekly-2/train/0")
	c.must(wire.CmdPutEpochs, wire.PutEpochs{Task: k.ID, Token: k.Token, Epochs: []wire.EpochMetrics{
		{Epoch: 1, Loss: 0.6, ValidAUC: 0.7}, {Epoch: 2, Loss: 0.5, ValidAUC: 0.75}, {Epoch: 3, Loss: 0.25, ValidAUC: 0.8},
	}})
	want := `
# HELP cohort_training_epoch Number of epochs started.
# TYPE cohort_training_epoch gauge
cohort_training_epoch{job_id="weekly-2",job_name="weekly",stage="train"} 3
# HELP cohort_training_loss Training loss of the last completed epoch, or the running loss during the first epoch.
# TYPE cohort_training_loss gauge
cohort_training_loss{job_id="weekly-2",job_name="weekly",stage="train"} 0.25
# HELP cohort_training_valid_auc Validation AUC after the last completed epoch, or of the finished model.
# TYPE cohort_training_valid_auc gauge
cohort_training_valid_auc{job_id="weekly-2",job_name="weekly",stage="train"} 0.8
`
	leader := c.source(true)
	leader.Progress = func(string) []wire.Progress { return nil }
	err := testutil.CollectAndCompare(metrics.New(leader), strings.NewReader(want),
		"cohort_training_epoch", "cohort_training_loss", "cohort_training_valid_auc", "cohort_training_answers_per_second")
	if err != nil {
		t.Error(err)
	}
}

func TestCollector_ExportsOnlyLocalMetricsOnFollower(t *testing.T) {
	t.Parallel()
	c := metrics.New(busy(t).source(false))
	if n := testutil.CollectAndCount(c, "cohort_jobs", "cohort_training_epoch", "cohort_alerts", "cohort_workers"); n != 0 {
		t.Errorf("%d numbers of the cluster", n)
	}
	if n := testutil.CollectAndCount(c, "cohort_raft_leader", "cohort_raft_term", "cohort_raft_voters"); n != 3 {
		t.Errorf("%d numbers of its own", n)
	}
}

func TestMetricNames_PassPrometheusLint(t *testing.T) {
	t.Parallel()
	r := machine.Registry(t.TempDir(), metrics.New(busy(t).source(true)))
	problems, err := testutil.GatherAndLint(r)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		if strings.HasPrefix(p.Metric, "cohort_") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}
	for _, name := range []string{"cohort_machine_memory_available_bytes", "cohort_machine_disk_bytes", "process_open_fds", "go_goroutines"} {
		if n, err := testutil.GatherAndCount(r, name); err != nil || n != 1 {
			t.Errorf("%s: %d, %v", name, n, err)
		}
	}
	if n, err := testutil.GatherAndCount(r, "cohort_machine_cpu_seconds_total"); err != nil || n != 5 {
		t.Errorf("CPU: %d, %v", n, err)
	}
}

func TestCollector_LimitsLabelCardinality(t *testing.T) {
	t.Parallel()
	c := busy(t)
	for k := range 150 {
		id := fmt.Sprint("j", k)
		c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: id}, Stages: []wire.Stage{stage("train", stagekind.Train)}})
		c.done(id, "train", `{}`)
	}
	s := c.source(true)
	s.Progress = func(job string) []wire.Progress {
		return []wire.Progress{{Task: job + "/train/0", Epoch: 1, Epochs: 2}}
	}
	for _, name := range []string{"cohort_training_epoch", "cohort_pipeline_last_success_timestamp_seconds"} {
		if n := testutil.CollectAndCount(metrics.New(s), name); n != 100 {
			t.Errorf("%s has %d series", name, n)
		}
	}
}

// A scrape reads the training progress of only the newest 1,000 jobs.
func TestCollector_ReadsOnlyNewestJobs(t *testing.T) {
	t.Parallel()
	c := busy(t)
	for k := range 1000 {
		c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: fmt.Sprint("j", k), Name: "j"}, Stages: []wire.Stage{stage("one", stagekind.Noop)}})
	}
	s, asked := c.source(true), 0
	s.Progress = func(job string) []wire.Progress {
		if asked++; strings.HasPrefix(job, "weekly") {
			t.Errorf("job %s is looked into", job)
		}
		return nil
	}
	if n := testutil.CollectAndCount(metrics.New(s), "cohort_jobs"); n != 5 || asked != 1000 {
		t.Errorf("%d statuses, %d jobs looked into", n, asked)
	}
}

func TestCollector_OmitsBenchmarksFromPipelines(t *testing.T) {
	t.Parallel()
	c := busy(t)
	count := func() int {
		return testutil.CollectAndCount(metrics.New(c.source(true)), "cohort_pipeline_last_failed")
	}
	want := count()
	job := wire.Job{ID: "b", Name: "weekly" + wire.BenchmarkSuffix, Role: wire.Benchmark}
	c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Tasks: 1}}})
	worker := c.s.Read().Nodes(nil)[0]
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "b/s/0", Node: worker.ID, Session: worker.Session}}})
	c.must(wire.CmdTaskResult, wire.TaskResult{Task: "b/s/0", Token: c.s.Read().Index(), Error: "broken", Cause: wire.CauseFatal})
	if got := count(); got != want {
		t.Errorf("got %d pipelines, want %d", got, want)
	}
}

func TestCollector_ExportsAUCOfFinishedModelOnNewLeader(t *testing.T) {
	t.Parallel()
	c := busy(t)
	k, _ := c.s.Read().Task(nil, "weekly-2/train/0")
	epochs := []wire.EpochMetrics{{Epoch: 1, ValidAUC: 0.75}, {Epoch: 2, ValidAUC: 0.7}}
	c.must(wire.CmdPutEpochs, wire.PutEpochs{Task: k.ID, Token: k.Token, Epochs: epochs})
	for _, task := range c.s.Read().Tasks(nil, k.Job, k.Stage) {
		c.must(wire.CmdTaskResult, wire.TaskResult{Task: task.ID, Token: task.Token, Result: []byte(`{"valid": {"auc": 0.78}}`)})
	}
	want := `
# HELP cohort_training_valid_auc Validation AUC after the last completed epoch, or of the finished model.
# TYPE cohort_training_valid_auc gauge
cohort_training_valid_auc{job_id="weekly-2",job_name="weekly",stage="train"} 0.78
`
	leader := c.source(true)
	leader.Progress = func(string) []wire.Progress { return nil }
	if err := testutil.CollectAndCompare(metrics.New(leader), strings.NewReader(want), "cohort_training_valid_auc"); err != nil {
		t.Error(err)
	}
}

func TestCollector_LetsOnlyARegularRunMakeUpForAFailedOne(t *testing.T) {
	t.Parallel()
	c := busy(t)
	for k, run := range []struct {
		role              wire.RunRole
		fails, wantFailed bool
	}{
		{role: wire.Experiment, fails: true, wantFailed: true},
		{role: wire.Experiment},
		{role: wire.RegularRun, fails: true, wantFailed: true},
		{role: wire.Experiment, wantFailed: true},
		{role: wire.RegularRun},
	} {
		id := fmt.Sprint("run-", k)
		job := wire.Job{ID: id, Name: "weekly", Role: run.role}
		c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{stage("s", stagekind.Noop)}})
		c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/s/0", Node: "w1", Session: "s"}}})
		result := wire.TaskResult{Task: id + "/s/0", Token: c.index}
		if run.fails {
			result.Error = "broken"
			result.Cause = wire.CauseFatal
		}
		c.must(wire.CmdTaskResult, result)
		text := c.scrape("cohort_pipeline_last_failed")
		if got := strings.Contains(text, `"weekly"} 1`); got != run.wantFailed {
			t.Errorf("after run %d: failed = %t, want %t", k, got, run.wantFailed)
		}
	}
}

func TestCollector_ShowsNoActivityOnAnIdleCluster(t *testing.T) {
	t.Parallel()
	c := busy(t)
	c.must(wire.CmdStopJob, wire.StopJob{Job: "weekly-2"})
	replica := wire.Stage{Name: "s", Kind: stagekind.Noop, Run: jobfile.Service, Tasks: 1}
	c.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "serve", Kind: string(stagekind.Serve)}, Stages: []wire.Stage{replica}})
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "serve/s/0", Node: "w1", Session: "s"}}})

	if got, want := c.scrape("cohort_jobs"), `cohort_jobs{status="running"} 0`; !strings.Contains(got, want) {
		t.Errorf("metrics = %q, want %q", got, want)
	}
	if got := c.scrape("cohort_training_answers_per_second"); got != "" {
		t.Errorf("training speed = %q, want none", got)
	}
}

// scrape returns the leader's series of a metric as text.
func (c *cluster) scrape(name string) string {
	c.t.Helper()
	text, err := testutil.CollectAndFormat(metrics.New(c.source(true)), expfmt.TypeTextPlain, name)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(text)
}
