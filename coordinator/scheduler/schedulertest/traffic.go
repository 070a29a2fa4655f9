package schedulertest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Rasch is the name of the model that Traffic deploys.
const Rasch = "rasch"

// Traffic is a cluster whose leader calls rollout.Decide every second.
type Traffic struct {
	*Cluster
	begin  int64
	Key    ed25519.PrivateKey
	Public wire.SigningKey
	Live   map[int]wire.LiveStats
	Health rollout.Health
	Stuck  map[int]bool        // versions whose replicas never become ready
	Course wire.CourseSettings // of the versions that Register creates
	seen   string
	Story  []string

	Predictor *wire.Predictor // of the versions that Register creates
}

// NewTraffic returns a cluster with the nodes n1 and n2, and the given number of registered versions.
func NewTraffic(t rapid.TB, versions int) *Traffic {
	t.Helper()
	return NewTrafficAtLevel(t, wire.FeatureLevel, versions)
}

// NewTrafficAtLevel is like NewTraffic, for a test whose subject is a feature level.
func NewTrafficAtLevel(t rapid.TB, level, versions int) *Traffic {
	t.Helper()
	h := &Traffic{Cluster: NewClusterAtLevel(t, level), begin: Noon, Live: map[int]wire.LiveStats{}, Stuck: map[int]bool{}}
	h.Now = Noon
	h.Key = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
	public := h.Key.Public().(ed25519.PublicKey)
	h.Public = wire.SigningKey{ID: wire.KeyID(public), Public: public, Owner: "c1"}
	h.Must(wire.CmdPutKey, wire.PutKey{Key: h.Public})
	for _, n := range []string{"n1", "n2"} {
		h.Node(n, 4)
	}
	for k := range versions {
		h.Version(k + 1)
	}
	return h
}

// Version registers a version that is better than the one in production.
func (h *Traffic) Version(n int) {
	h.T.Helper()
	h.Worse(n, 0.8)
}

// Worse registers a version with a given AUC.
func (h *Traffic) Worse(n int, auc float64) {
	h.T.Helper()
	h.Register(Rasch, fmt.Sprint("train", n), fmt.Sprint("w", n), auc)
}

// Register runs a job that registers the next version of a model.
func (h *Traffic) Register(model, job, weights string, auc float64) {
	h.T.Helper()
	evaluate, _ := json.Marshal(wire.EvaluateSettings{Name: model, Gates: jobfile.DefaultGates()})
	register, _ := json.Marshal(wire.RegisterSettings{Name: model, Evaluation: "evaluate", CourseSettings: h.Course})
	h.Submit(job, 0,
		wire.Stage{
			Name: "evaluate", Kind: stagekind.Evaluate, Run: jobfile.Batch, Tasks: 1, Settings: evaluate,
			Inputs: map[string]string{"weights": weights, "production": "@" + model},
		},
		wire.Stage{
			Name: "register", Kind: stagekind.Register, Run: jobfile.Batch, Tasks: 1, Settings: register,
			After: []string{"evaluate"}, Inputs: map[string]string{"weights": weights},
		})
	s, _ := h.Store.Read().Stage(nil, job, "evaluate")
	e := &wire.Evaluation{
		Candidate: weights, BaselineWeights: s.Resolved["production"], Quality: wire.QualityPassed,
		Of: wire.Measures{AUC: auc, Accuracy: 0.75}, Gain: 0.02, GainLow: 0.01, GainHigh: 0.03,
	}
	v := &wire.ModelVersion{Model: model, Manifest: "m" + weights, Weights: weights, Key: h.Public.ID, Predictor: h.Predictor}
	v.Signature = ed25519.Sign(h.Key, wire.SignedText(v.Manifest))
	for stage, result := range map[string]wire.TaskResult{"evaluate": {Evaluation: e}} {
		h.Finishes(job, stage, result)
	}
	h.Finishes(job, "register", wire.TaskResult{Version: v})
}

// Finishes assigns the first task of a stage to n1, and ends the task with the given result.
func (h *Traffic) Finishes(job, stage string, r wire.TaskResult) {
	h.T.Helper()
	r.Task = state.TaskID(job, stage, 0)
	h.Must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: r.Task, Node: "n1", Session: "s"}}})
	r.Token = h.Index
	h.Must(wire.CmdTaskResult, r)
}

// Start starts the automatic rollout of a version.
func (h *Traffic) Start(version int, spec jobfile.DeploySpec) wire.Outcome {
	h.T.Helper()
	v, ok := h.Store.Read().Version(nil, Rasch, version)
	if !ok {
		h.T.Fatalf("no version %d", version)
	}
	job, stages, err := expand.Serve(v, h.Public.Public, spec, fmt.Sprintf("serve%d-%d", version, h.Index))
	if err != nil {
		h.T.Fatal(err)
	}
	return h.Apply(wire.CmdStartDeployment, wire.StartDeployment{
		Model: Rasch, Version: version, Spec: spec, Auto: true, Job: job, Stages: stages,
	})
}

// ServeNow deploys a version with three replicas, and gives it all traffic.
func (h *Traffic) ServeNow(version int) {
	h.T.Helper()
	spec := SpecOf("blue-green")
	spec.Replicas = 3
	h.Start(version, spec)
	h.StartReplica(version)
	h.Must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: Rasch, Routes: []wire.Route{{Version: version, Percent: 100}}})
}

// StartReplica assigns the first replica of a version to n1, and marks the replica as ready.
func (h *Traffic) StartReplica(version int) {
	h.T.Helper()
	task := h.Deployment().Jobs[version] + "/serve/0"
	h.Must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "n1", Session: "s"}}})
	h.Ready()
}

// Deployment returns the deployment of Rasch, which is empty if there is none.
func (h *Traffic) Deployment() *wire.Deployment {
	d, ok := h.Store.Read().Deployment(nil, Rasch)
	if !ok {
		return &wire.Deployment{}
	}
	return d
}

// Ready marks the running replicas as ready, except those of stuck versions.
func (h *Traffic) Ready() {
	for version, job := range h.Deployment().Jobs {
		for _, k := range h.Store.Read().Tasks(nil, job, state.ServeStage) {
			if k.Status == wire.Running && k.Addr == "" && !h.Stuck[version] {
				h.Must(wire.CmdTaskReady, wire.TaskReady{Task: k.ID, Token: k.Token, Addr: k.Node + ":" + k.ID})
			}
		}
	}
}

// Roll is one iteration of the leader's loop. It fails if a decision is refused or sends traffic
// to a version without replicas.
func (h *Traffic) Roll() (next int64) {
	h.T.Helper()
	for range 10 {
		var decisions []scheduler.Decision
		live := func(string) map[int]wire.LiveStats { return h.Live }
		decisions, next, h.Health = rollout.Decide(h.Store.Read(), h.Now, live, h.Health)
		if len(decisions) == 0 {
			return next
		}
		for _, d := range decisions {
			h.Must(d.Number, d.Body)
			for _, r := range h.Deployment().Routes {
				if d.Number == wire.CmdMoveTraffic && len(h.Store.Read().Replicas(Rasch)[r.Version]) == 0 {
					h.T.Fatalf("%+v moves traffic to version %d, which serves nowhere", d.Body, r.Version)
				}
			}
		}
		h.tell()
	}
	h.T.Fatal("the rollout does not come to rest")
	return 0
}

// tell appends the deployment's state to h.story if the state has changed.
func (h *Traffic) tell() {
	d := h.Deployment()
	parts := make([]string, 0, len(d.Routes))
	for _, r := range d.Routes {
		parts = append(parts, fmt.Sprintf("%d%% v%d", r.Percent, r.Version))
	}
	summary := fmt.Sprintf("%s | %s | %d jobs | %s", d.Status, strings.Join(parts, " "), len(d.Jobs), d.Reason)
	if summary != h.seen {
		h.Story = append(h.Story, fmt.Sprint(time.Duration(h.Now-h.begin)*time.Millisecond, " | ", summary))
		h.seen = summary
	}
}

// Pass advances the time in steps of a second.
func (h *Traffic) Pass(d time.Duration) {
	h.T.Helper()
	for end := h.Now + d.Milliseconds(); h.Now < end; h.Now += 1000 {
		h.Decide()
		h.Roll()
		h.tell()
		h.Ready()
	}
}

// Expect compares the recorded states of the deployment with the lines of story.
func (h *Traffic) Expect(story string) {
	h.T.Helper()
	if d := cmp.Diff(strings.Split(strings.TrimSpace(story), "\n"), h.Story); d != "" {
		h.T.Error(d)
	}
}

// SpecOf returns the default deployment settings with the given strategy.
func SpecOf(strategy string) jobfile.DeploySpec {
	s := jobfile.DefaultDeploy()
	s.Strategy = strategy
	return s
}
