package mlflow_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/mlflow"
	"cohort/coordinator/service"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/state"
	"cohort/coordinator/wire"
)

// cluster is a state with a worker, and the service.
type cluster struct {
	t       testing.TB
	state   *state.Store
	serve   func(http.ResponseWriter, *http.Request) error
	index   uint64
	deposed error // nil: it leads
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	c := &cluster{t: t, state: state.New()}
	c.restart()
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	return c
}

// restart gives the cluster a service that has kept nothing.
func (c *cluster) restart() {
	c.serve = mlflow.New(mlflow.Config{Core: service.Core{State: c.state}, VerifyLeader: func(context.Context) error { return c.deposed }}).Routes[0].Serve
}

func (c *cluster) apply(n wire.Number, body any) {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if c.index++; err == nil {
		env.Time = int64(c.index)
		err = c.state.Apply(c.index, env).Err()
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// start submits a job with a seed, has it run, and returns the token of its task.
func (c *cluster) start(id, kind string, seed int) uint64 {
	c.t.Helper()
	spec := fmt.Sprintf("name: rates\ndata: {events: \"sha256:%064d\"}\ntrain: {seed: %d}\n", 0, seed)
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: id, Name: "rates", Kind: kind, Spec: spec}, Stages: []wire.Stage{{Name: "train", Kind: stagekind.Train, Run: jobfile.Batch, Tasks: 1}},
	})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/train/0", Node: "w", Session: "s"}}})
	return c.index
}

func (c *cluster) report(id string, token uint64, epoch int, auc float64) {
	c.t.Helper()
	c.apply(wire.CmdPutEpochs, wire.PutEpochs{Task: id + "/train/0", Token: token, Epochs: []wire.EpochMetrics{{Epoch: epoch, ValidAUC: auc}}})
}

// search returns the ids and statuses of the runs that a search finds.
func (c *cluster) search(fields string) (found []string) {
	c.t.Helper()
	w, body := httptest.NewRecorder(), strings.NewReader(`{"experiment_ids": ["0"], `+fields+"}")
	var reply struct {
		Runs []struct{ Info map[string]any }
	}
	err := c.serve(w, httptest.NewRequestWithContext(c.t.Context(), http.MethodPost, "/api/2.0/mlflow/runs/search", body))
	if err != nil || w.Code != http.StatusOK || json.Unmarshal(w.Body.Bytes(), &reply) != nil {
		c.t.Fatalf("%v: %s", err, w.Body)
	}
	for _, r := range reply.Runs {
		found = append(found, fmt.Sprint(r.Info["run_id"], " ", r.Info["status"]))
	}
	return found
}

func TestASearchSeesEachEpochOfARunThatGoesOn(t *testing.T) {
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
	finds("metrics.valid_auc = 0.75 AND params.train.seed = '1'", "a RUNNING")
	c.report("a", token, 2, 0.5)
	c.apply(wire.CmdStopJob, wire.StopJob{Job: "a"})
	finds("metrics.valid_auc = 0.5 AND metrics.best_valid_auc = 0.75 AND end_time > 0", "a KILLED")
	c.apply(wire.CmdRetryJob, wire.RetryJob{Job: "a"})
	finds("status = 'SCHEDULED'", "a SCHEDULED")
	finds("end_time > 0", "")
}

func TestALeaderThatIsDeposedDoesNotAnswerFromItsState(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.deposed = errors.New("another leads")
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/api/2.0/mlflow/registered-models/get-latest-versions", nil)
	if err := c.serve(httptest.NewRecorder(), r); !errors.Is(err, c.deposed) {
		t.Error(err)
	}
}

// BenchmarkSearch finds the best 100 of 10,000 trainings by a metric and a setting: at first, and when their data are kept.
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
