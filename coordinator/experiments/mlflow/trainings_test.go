package mlflow_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// start submits a job with a seed, assigns its task and returns the task's token.
func (c *cluster) start(id, kind string, seed int) uint64 {
	c.t.Helper()
	spec := fmt.Sprintf("name: rates\ndata: {events: \"sha256:%064d\"}\ntrain: {seed: %d}\n", 0, seed)
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: id, Name: "rates", Kind: kind, Spec: spec}, Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}},
	})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/train/0", Node: "w", Session: "s"}}})
	return c.core.State.Read().Index()
}

func (c *cluster) report(id string, token uint64, epoch int, auc float64) {
	c.t.Helper()
	c.apply(wire.CmdPutEpochs, wire.PutEpochs{Task: id + "/train/0", Token: token, Epochs: []wire.EpochMetrics{{Epoch: epoch, ValidAUC: auc}}})
}

// search returns the ids and statuses of the runs that a search finds.
func (c *cluster) search(fields string) (found []string) {
	c.t.Helper()
	var reply struct {
		Runs []struct{ Info map[string]any }
	}
	if err := json.Unmarshal([]byte(c.expect("POST runs/search", `{"experiment_ids": ["0"], `+fields+"}", "200")), &reply); err != nil {
		c.t.Fatal(err)
	}
	for _, r := range reply.Runs {
		found = append(found, fmt.Sprint(r.Info["run_id"], " ", r.Info["status"]))
	}
	return found
}

func TestSearchRuns_SeesLatestEpochOfRunningJob(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.start("no-training", "import", 1)
	token := c.start("a", "train", 1)
	finds := func(filter, want string) {
		t.Helper()
		if got := strings.Join(c.search(fmt.Sprintf(`"filter": %q`, filter)), ", "); got != want {
			t.Errorf("%q finds %q, want %q", filter, got, want)
		}
	}
	finds("", "a RUNNING")
	finds("metrics.valid_auc > 0", "")
	c.report("a", token, 1, 0.75)
	finds("metrics.valid_auc = 0.75 AND params.train.seed = '1' AND params.model.kind = 'dkt'", "a RUNNING")
	c.report("a", token, 2, 0.5)
	c.apply(wire.CmdStopJob, wire.StopJob{Job: "a"})
	finds("metrics.valid_auc = 0.5 AND metrics.best_valid_auc = 0.75 AND end_time > 0", "a KILLED")
	c.apply(wire.CmdRetryJob, wire.RetryJob{Job: "a"})
	finds("status = 'SCHEDULED'", "a SCHEDULED")
	finds("end_time > 0", "")
}

func TestSearchRuns_FindsNoMetricsOfASkippedTraining(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	token := c.start("idle", "pipeline", 1)
	c.report("idle", token, 1, 0.75)
	result := `{"skipped": "no new answers", "test": {"auc": 0.8}, "baselines": {"logistic": {"auc": 0.7}}}`
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: "idle/train/0", Token: token, Result: []byte(result)})
	for filter, want := range map[string]int{
		"metrics.valid_auc > 0":    0,
		"metrics.test_auc > 0":     0,
		"metrics.logistic_auc > 0": 0,
		"tags.cohort.result_note = 'training skipped: no new answers'": 1,
	} {
		if got := c.search(fmt.Sprintf(`"filter": %q`, filter)); len(got) != want {
			t.Errorf("%q finds %q, want %d runs", filter, got, want)
		}
	}
}

func TestSearchRuns_FindsAJobByItsOwner(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.start("a", "train", 1)
	j, _ := c.core.State.Read().Job(nil, "a")
	for _, field := range []string{"attributes.user_id", "tags.mlflow.user"} {
		filter := fmt.Sprintf("%s = '%s'", field, j.Owner)
		if got := c.search(fmt.Sprintf(`"filter": %q`, filter)); j.Owner == "" || len(got) != 1 {
			t.Errorf("%q finds %q, want 1 run", filter, got)
		}
	}
}

func TestSearch_IsNotServedByDeposedLeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.deposed = &wire.Error{Code: wire.CodeNoLeader, Message: "another leads"}
	for _, line := range []string{"POST registered-models/get-latest-versions", "POST runs/search", "POST logged-models/search"} {
		c.expect(line, "{}", "503 another leads")
	}
}

// BenchmarkSearch finds the best 100 of 10,000 training runs by a metric and a setting, with a cold and with a warm
// cache.
func BenchmarkSearch(b *testing.B) {
	c := newCluster(b)
	for k := range 10_000 {
		id := fmt.Sprint("rates-", k)
		token := c.start(id, "train", k%10)
		c.report(id, token, 1, float64(k*7919%10_000)/10_000)
		c.apply(wire.CmdTaskResult, wire.TaskResult{Task: id + "/train/0", Token: token})
	}
	const query = `"filter": "params.train.seed != '0'", "order_by": ["metrics.valid_auc DESC"], "max_results": 100`
	b.Run("first", func(b *testing.B) {
		for b.Loop() {
			c.restart()
			c.search(query)
		}
	})
	b.Run("again", func(b *testing.B) {
		c.search(query)
		for b.Loop() {
			c.search(query)
		}
	})
}

func TestSearchRuns_OmitsBenchmarks(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	job := wire.Job{ID: "b", Name: "rates" + wire.BenchmarkSuffix, Kind: "train", Role: wire.Benchmark}
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Tasks: 1}}})
	if found := c.search(`"filter": ""`); len(found) > 0 {
		t.Errorf("runs = %v, want none", found)
	}
}

func TestSearchRuns_FindsAFilterByItsColumnButNotByItsValues(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	spec := fmt.Sprintf("name: rates\ndata: {events: \"sha256:%064d\", filter: [{column: mail, drop: [ada]}]}\n", 0)
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{
		Job:    wire.Job{ID: "a", Name: "rates", Kind: "train", Spec: spec},
		Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}},
	})
	for text, want := range map[string]int{"mail": 1, "ada": 0} {
		if got := c.search(fmt.Sprintf(`"filter": "params.data.filter LIKE '%%%s%%'"`, text)); len(got) != want {
			t.Errorf("a search for %q finds %v, want %d runs", text, got, want)
		}
	}
}
