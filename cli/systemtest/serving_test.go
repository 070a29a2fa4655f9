package systemtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"cohort/bench"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
)

// user sends a few students' attempts and prediction requests to a deployed model.
type user struct {
	url  string
	api  *client.Client
	http *http.Client

	mu      sync.Mutex // guards the fields below
	answers map[string]wire.AttemptsReply
}

func newUser(t *testing.T, url string) *user {
	t.Helper()
	u := &user{url: url, api: client.New([]string{url}, client.Options{Actor: "user"}), http: &http.Client{Transport: &http.Transport{}}, answers: map[string]wire.AttemptsReply{}}
	t.Cleanup(func() {
		u.api.Close()
		u.http.CloseIdleConnections()
	})
	return u
}

// attempt sends the kth attempt.
func (u *user) attempt(ctx context.Context, k int) (r wire.AttemptsReply, err error) {
	a := wire.Attempt{ID: fmt.Sprint("a", k), Skill: fmt.Sprint(1 + k*7%5), Correct: k%3 > 0}
	r, err = u.api.SendAttempts(ctx, "", fmt.Sprint("student ", k%9), []wire.Attempt{a})
	if err == nil && (r.Model == nil || len(r.P) != 5) {
		err = fmt.Errorf("attempt %d: %+v", k, r)
	}
	return r, err
}

// ask sends an attempt for even k, and a prediction request for odd k.
func (u *user) ask(ctx context.Context, k int) error {
	if k%2 == 1 {
		return u.invoke(ctx)
	}
	r, err := u.attempt(ctx, k)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.answers[fmt.Sprint(k)] = r
	return err
}

func (u *user) invoke(ctx context.Context) (err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.url+"/invocations", strings.NewReader(`{"inputs": [[1, 2, 3]]}`))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	reply, err := u.http.Do(req)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusOK {
		err = errors.Join(err, fmt.Errorf("%s: %s", reply.Status, text))
	}
	return errors.Join(err, reply.Body.Close())
}

// more waits until n more requests have completed.
func more(t *testing.T, traffic *bench.Traffic, n int) {
	t.Helper()
	from, _ := traffic.Answered()
	poll.Until(t, "traffic", func() bool {
		answered, _ := traffic.Answered()
		return answered >= from+n
	})
}

const openGates = "gates: {auc: 0.2, accuracy: 0.2, improvement: 0, fold_spread: 0.9}"

// A version is rolled out and rolled back under load. No request fails, and a version returns the same predictions for
// a repeated attempt, regardless of what its replicas have cached.
func TestServing_FailsNoRequestDuringRolloutAndRollback(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 2).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := write(t, "retrain.yaml", pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), "register: {model: dkt}", openGates))
	run := func(args ...string) outcome {
		t.Helper()
		o := cohort(t, "", nil, append(args, "--addr", url)...)
		o.expect(t, 0, "")
		return o
	}
	run("job", "run", job)
	run("deploy", "start", "dkt@1", "--p99", "0s", "--calibration", "0")
	u := newUser(t, url)
	poll.Until(t, "the gateway", func() bool { return u.invoke(t.Context()) == nil })
	traffic := bench.StartTraffic(t.Context(), 60, 0, u.ask)
	defer traffic.Stop()
	run("job", "run", job, "--set", "train.seed=7")
	more(t, traffic, 20)
	run("deploy", "start", "dkt@2")
	more(t, traffic, 60)
	if o := run("deploy", "status", "dkt"); !strings.Contains(o.out, "dkt@2    100 %    2/2    ") || !strings.Contains(o.out, "kept for a rollback") {
		t.Errorf("got %s", o.out)
	}
	scrape(t, url+"/metrics", `cohort_deployment_replicas_ready{model="dkt",version="2"} 2`, `cohort_deployment_traffic_percent{model="dkt",version="1"} 0`,
		`cohort_live_error_rate{model="dkt",version="2"} 0`, `cohort_live_p99_seconds{model="dkt",version="2"}`, `cohort_live_calibration_error{model="dkt",version="2"}`, `cohort_live_auc{model="dkt",version="2"}`,
		`cohort_gateway_requests_total{code="200",model="dkt",path="/v1/students/attempts",version="2"}`,
		`cohort_gateway_request_seconds_bucket{model="dkt",path="/invocations",le="0.01"}`, "cohort_attempt_log_attempts_total")
	run("deploy", "rollback", "dkt")
	more(t, traffic, 30)
	if f := traffic.Stop(); f.Failed > 0 || f.Requests < 100 {
		t.Errorf("%s: %v", f, f.Faults)
	}
	u.again(t)
}

// Requests without a model name stay with the default model when another model is deployed.
func TestServing_KeepsDefaultModelWhenAnotherIsDeployed(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	run := func(args ...string) {
		t.Helper()
		cohort(t, "", nil, append(args, "--addr", url)...).expect(t, 0, "")
	}
	u := newUser(t, url)
	answeredBy := func(model string) {
		t.Helper()
		poll.Until(t, "requests go to "+model, func() bool { // the gateway lags the cluster state by a few milliseconds
			r, err := u.attempt(t.Context(), 1)
			return err == nil && r.Model.Name == model && u.health(t) == model
		})
	}
	for _, model := range []string{"second", "first"} { // deploy in reverse alphabetical order, so that the default cannot be chosen by name
		job := pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), "register: {model: "+model+"}", openGates)
		run("job", "run", write(t, model+".yaml", job))
		run("deploy", "start", model+"@1", "--replicas", "1", "--p99", "0s", "--calibration", "0")
		answeredBy("second")
	}
	run("deploy", "start", "first@1", "--default")
	answeredBy("first")
	run("deploy", "stop", "first")
	answeredBy("second")
}

// health sends a health check that names no model, and returns the name of the model that served it.
func (u *user) health(t *testing.T) string {
	t.Helper()
	r, err := u.http.Get(u.url + "/health") //nolint:noctx // the test has a timeout
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Body.Close() // the body is not needed
	if r.StatusCode != http.StatusOK {
		t.Errorf("/health: %s", r.Status)
	}
	return r.Header.Get(wire.HeaderModel)
}

// again resends all attempts. Each attempt must be counted only once, and the same version must return the same
// predictions.
func (u *user) again(t *testing.T) {
	t.Helper()
	before, err := u.api.AttemptLog(t.Context())
	if err != nil || before.Last != uint64(len(u.answers)) {
		t.Errorf("%d attempts are in the log, %d were sent: %v", before.Last, len(u.answers), err)
	}
	byVersion := map[int]int{}
	for id, was := range u.answers {
		var k int
		if _, err := fmt.Sscan(id, &k); err != nil {
			t.Fatal(err)
		}
		repeated, err := u.attempt(t.Context(), k)
		if err != nil {
			t.Fatal(err)
		}
		byVersion[was.Model.Version]++
		if repeated.Model.Version == was.Model.Version && !maps.Equal(repeated.P, was.P) {
			t.Errorf("attempt %d of version %d: %v, before %v", k, repeated.Model.Version, repeated.P, was.P)
		}
	}
	if versions := slices.Sorted(maps.Keys(byVersion)); !slices.Equal(versions, []int{1, 2}) {
		t.Errorf("versions %v have answered", versions)
	}
	if after, err := u.api.AttemptLog(t.Context()); err != nil || after.Last != before.Last {
		t.Errorf("sent again they are %d, before %d: %v", after.Last, before.Last, err)
	}
}

// A model that replicas cannot serve is rejected before a deployment starts.
func TestDeployStart_RejectsUnservableModel(t *testing.T) {
	long(t)
	t.Parallel()
	url := startCluster(t, 1).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	text := pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), "register: {model: dkt}", openGates)
	gru := strings.Replace(text, "model: {", "model: {cell: gru, engine: graph, ", 1)
	job := write(t, "gru.yaml", gru)
	o := cohort(t, "", nil, "job", "run", job, "--addr", url)
	o.expect(t, 0, "")
	logs := cohort(t, "", nil, "job", "logs", strings.TrimSpace(cohort(t, "", nil, "job", "list", "-q", "--addr", url).out), "--addr", url)
	if !strings.Contains(logs.out, "not deployed") {
		t.Errorf("the register stage does not say so: %+v", logs)
	}
	o = cohort(t, "", nil, "deploy", "start", "dkt@1", "--addr", url)
	o.expect(t, 1, "version 1 of model dkt cannot be deployed: replicas can serve only models of engine kernels, not graph")
	o = cohort(t, "", nil, "model", "promote", "dkt@1", "--addr", url)
	o.expect(t, 1, "version 1 of model dkt cannot be promoted to production: replicas can serve only models of engine kernels, not graph")
	cohort(t, "", nil, "deploy", "status", "dkt", "--addr", url).expect(t, 4, "dkt")
	deploys := strings.Replace(gru, "register: {model: dkt}", "register: {model: dkt, promote: true}\ndeploy: {replicas: 1}", 1)
	o = cohort(t, deploys, nil, "job", "validate", "-")
	if o.code == 0 || !strings.Contains(o.err+o.out, "deploy is not possible: replicas can serve only models of engine kernels, not graph") {
		t.Errorf("%+v", o)
	}
}
