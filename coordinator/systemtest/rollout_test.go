package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// fakeGateways returns the live statistics that a test has set.
type fakeGateways struct {
	mu   sync.Mutex
	seen map[int]wire.LiveStats
}

func (g *fakeGateways) Live(string) map[int]wire.LiveStats {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.seen
}

func (g *fakeGateways) see(version int, s wire.LiveStats) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.seen = map[int]wire.LiveStats{version: s}
}

// registerVersion registers a new model version: it submits a job and reports the results of its
// stages as a worker does.
func registerVersion(t *testing.T, n *coordinator.Node, w *fakeWorker, job string) {
	t.Helper()
	hash, _, err := w.api.Blobs(lake.ErrNotFound).Put(t.Context(), bytes.NewReader([]byte(`{"format_version":1,"model":"rasch","weights":"`+job+`","weights_sha256":"n","engine":"kernels"}`)))
	if err != nil {
		t.Fatal(err)
	}
	evaluate, _ := json.Marshal(wire.EvaluateSettings{Name: "rasch", Gates: jobfile.DefaultGates()})
	register, _ := json.Marshal(wire.RegisterSettings{Name: "rasch", Evaluation: "evaluate"})
	inputs := map[string]string{"weights": job, "production": "@rasch"}
	out, err := proposeCommand(t.Context(), n, wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: job, Name: job}, Stages: []wire.Stage{
		{Name: "evaluate", Kind: stagekind.Evaluate, Run: jobfile.Batch, Tasks: 1, Settings: evaluate, Inputs: inputs},
		{Name: "register", Kind: stagekind.Register, Run: jobfile.Batch, Tasks: 1, Settings: register, Inputs: inputs, After: []string{"evaluate"}},
	}})
	if err != nil || out.Code != wire.OK {
		t.Fatalf("%+v, %v", out, err)
	}
	for _, stage := range []string{"evaluate", "register"} {
		a := w.awaitTask(job + "/" + stage + "/0")
		r := wire.TaskResult{Task: a.Task.ID, Token: a.Task.Token}
		if stage == "register" {
			r.Version = &wire.ModelVersion{Model: "rasch", Weights: job, WeightsHash: "n", Engine: "kernels", Manifest: hash}
		} else {
			r.Evaluation = &wire.Evaluation{
				Candidate: job, BaselineWeights: a.Stage.Inputs["production"], Of: wire.Measures{AUC: 0.8, Accuracy: 0.8},
				Gain: 0.1, GainLow: 0.05, GainHigh: 0.2, Quality: wire.QualityPassed,
			}
		}
		if _, err := w.api.Result(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitTask waits until the worker is assigned a task.
func (h *fakeWorker) awaitTask(task string) wire.Assignment {
	h.t.Helper()
	isWanted := func(a wire.Assignment) bool { return a.Task.ID == task }
	h.index = 0 // an earlier response may already have listed the task
	all := h.watchAssignments("s1", "task "+task, func(all []wire.Assignment) bool { return slices.ContainsFunc(all, isWanted) })
	return all[slices.IndexFunc(all, isWanted)]
}

// awaitDeployment waits until ok returns true for the deployment.
func (h *fakeWorker) awaitDeployment(what string, ok func(wire.DeploymentView) bool) wire.DeploymentView {
	h.t.Helper()
	var d wire.DeploymentView
	var index uint64
	poll.Every(0).Within(time.Minute).UntilNoError(h.t, what, func() (err error) {
		d, index, err = h.api.Deployment(h.t.Context(), "rasch", index, time.Second)
		if err != nil {
			h.t.Fatal(err)
		}
		if !ok(d) {
			return fmt.Errorf("the deployment is %+v", d)
		}
		return nil
	})
	return d
}

// deployVersion starts an automatic deployment of a version and reports its replica as ready.
func (h *fakeWorker) deployVersion(version int, spec jobfile.DeploySpec) {
	h.t.Helper()
	if _, err := h.api.StartDeployment(h.t.Context(), "rasch", wire.DeployRequest{Version: version, Spec: spec, Auto: true}); err != nil {
		h.t.Fatal(err)
	}
	d := h.awaitDeployment("started", func(d wire.DeploymentView) bool { return d.Jobs[version] != "" })
	a := h.awaitTask(d.Jobs[version] + "/serve/0")
	var set wire.ServeSettings
	keys, err := h.api.Keys(h.t.Context())
	if json.Unmarshal(a.Stage.Settings, &set) != nil || err != nil || set.Version != version || !bytes.Equal(set.Public, keys[0].Public) || len(set.Signature) == 0 {
		h.t.Fatalf("settings %s, %v", a.Stage.Settings, err)
	}
	if _, err := h.api.Ready(h.t.Context(), wire.TaskReady{Task: a.Task.ID, Token: a.Task.Token, Addr: "w1:1"}); err != nil {
		h.t.Fatal(err)
	}
}

// The leader shifts traffic to a new version automatically, and rolls back when the version breaches a threshold.
func TestRollout_ShiftsTrafficAndRollsBackAutomatically(t *testing.T) {
	t.Parallel()
	seen := &fakeGateways{}
	n := startSingle(t, t.TempDir(), longLease, func(c *coordinator.Config) { c.Live = seen })
	defer func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}()
	api := client.New([]string{n.Addr()}, client.Options{Actor: "tester", Patience: time.Minute})
	defer api.Close()
	w := &fakeWorker{t: t, api: api, id: "w1"}
	w.register("s1")
	spec := jobfile.DeploySpec{Replicas: 1, Strategy: "blue-green", ErrorRate: 0.02, For: "200ms"}
	registerVersion(t, n, w, "first")
	w.deployVersion(1, spec)
	w.awaitDeployment("live", func(d wire.DeploymentView) bool { return d.Status == wire.Live && d.Versions[0].Percent == 100 })
	registerVersion(t, n, w, "second")
	w.deployVersion(2, spec)
	w.awaitDeployment("live", func(d wire.DeploymentView) bool { return d.Status == wire.Live && d.Routes[0].Version == 2 })
	seen.see(2, wire.LiveStats{Version: 2, Requests: 100, Errors: 50})
	d := w.awaitDeployment("rolled back", func(d wire.DeploymentView) bool { return d.Status == wire.RolledBack })
	if !d.Undone || d.Routes[0].Version != 1 || d.Reason != "version 2: its error rate 0.5 is above 0.02 for 200ms" || d.Versions[0].Live.Errors != 50 {
		t.Errorf("got %+v", d)
	}
	m, _, err := api.Model(t.Context(), "rasch", 0, 0)
	if err != nil || m.Production != 1 {
		t.Errorf("version %d is in production, %v", m.Production, err)
	}
}
