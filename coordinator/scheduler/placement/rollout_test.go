package placement_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const rasch = "rasch"

// traffic is a cluster whose leader calls Rollout every second.
type traffic struct {
	*cluster
	begin  int64
	key    ed25519.PrivateKey
	public wire.SigningKey
	live   map[int]wire.LiveStats
	health placement.Health
	stuck  map[int]bool // versions whose replicas never become ready
	seen   string
	story  []string
}

func newTraffic(t rapid.TB, versions int) *traffic {
	t.Helper()
	h := &traffic{cluster: leveled(t, noon), begin: noon, live: map[int]wire.LiveStats{}, stuck: map[int]bool{}}
	h.key = ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
	public := h.key.Public().(ed25519.PublicKey)
	h.public = wire.SigningKey{ID: wire.KeyID(public), Public: public, Owner: "c1"}
	h.must(wire.CmdPutKey, wire.PutKey{Key: h.public})
	for _, n := range []string{"n1", "n2"} {
		h.node(n, 4)
	}
	for k := range versions {
		h.version(k + 1)
	}
	return h
}

// version registers a version that is better than the one in production.
func (h *traffic) version(n int) {
	h.t.Helper()
	h.worse(n, 0.8)
}

// worse registers a version with a given AUC.
func (h *traffic) worse(n int, auc float64) {
	h.t.Helper()
	h.register(rasch, fmt.Sprint("train", n), fmt.Sprint("w", n), auc)
}

// register runs a job that registers the next version of a model.
func (h *traffic) register(model, job, weights string, auc float64) {
	h.t.Helper()
	evaluate, _ := json.Marshal(wire.EvaluateSettings{Name: model, Gates: jobfile.DefaultGates()})
	register, _ := json.Marshal(wire.RegisterSettings{Name: model, Evaluation: "evaluate"})
	h.submit(job, 0,
		wire.Stage{Name: "evaluate", Kind: stagekind.Evaluate, Run: jobfile.Batch, Tasks: 1, Settings: evaluate, Inputs: map[string]string{"weights": weights, "production": "@" + model}},
		wire.Stage{Name: "register", Kind: stagekind.Register, Run: jobfile.Batch, Tasks: 1, Settings: register, After: []string{"evaluate"}, Inputs: map[string]string{"weights": weights}})
	s, _ := h.s.Read().Stage(nil, job, "evaluate")
	e := &wire.Evaluation{
		Candidate: weights, BaselineWeights: s.Resolved["production"], Quality: wire.QualityPassed,
		Of: wire.Measures{AUC: auc, Accuracy: 0.75}, Gain: 0.02, GainLow: 0.01, GainHigh: 0.03,
	}
	v := &wire.ModelVersion{Model: model, Manifest: "m" + weights, Weights: weights, Key: h.public.ID}
	v.Signature = ed25519.Sign(h.key, wire.SignedText(v.Manifest))
	for stage, result := range map[string]wire.TaskResult{"evaluate": {Evaluation: e}} {
		h.finishes(job, stage, result)
	}
	h.finishes(job, "register", wire.TaskResult{Version: v})
}

func (h *traffic) finishes(job, stage string, r wire.TaskResult) {
	h.t.Helper()
	r.Task = state.TaskID(job, stage, 0)
	h.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: r.Task, Node: "n1", Session: "s"}}})
	r.Token = h.index
	h.must(wire.CmdTaskResult, r)
}

func (h *traffic) start(version int, spec jobfile.DeploySpec) wire.Outcome {
	h.t.Helper()
	v, ok := h.s.Read().Version(nil, rasch, version)
	if !ok {
		h.t.Fatalf("no version %d", version)
	}
	job, stages, err := placement.Serve(v, h.public.Public, spec, fmt.Sprintf("serve%d-%d", version, h.index))
	if err != nil {
		h.t.Fatal(err)
	}
	return h.apply(wire.CmdStartDeployment, wire.StartDeployment{
		Model: rasch, Version: version, Spec: spec, Auto: true, Job: job, Stages: stages,
	})
}

func (h *traffic) deployment() *wire.Deployment {
	d, ok := h.s.Read().Deployment(nil, rasch)
	if !ok {
		return &wire.Deployment{}
	}
	return d
}

// ready marks the running replicas as ready, except those of stuck versions.
func (h *traffic) ready() {
	for version, job := range h.deployment().Jobs {
		for _, k := range h.s.Read().Tasks(nil, job, state.ServeStage) {
			if k.Status == wire.Running && k.Addr == "" && !h.stuck[version] {
				h.must(wire.CmdTaskReady, wire.TaskReady{Task: k.ID, Token: k.Token, Addr: k.Node + ":" + k.ID})
			}
		}
	}
}

// roll is one iteration of the leader's loop. It fails if a decision is refused or sends traffic
// to a version without replicas.
func (h *traffic) roll() (next int64) {
	h.t.Helper()
	for range 10 {
		var decisions []scheduler.Decision
		live := func(string) map[int]wire.LiveStats { return h.live }
		decisions, next, h.health = placement.Rollout(h.s.Read(), h.now, live, h.health)
		if len(decisions) == 0 {
			return next
		}
		for _, d := range decisions {
			h.must(d.Number, d.Body)
			for _, r := range h.deployment().Routes {
				if d.Number == wire.CmdMoveTraffic && len(h.s.Read().Replicas(rasch)[r.Version]) == 0 {
					h.t.Fatalf("%+v moves traffic to version %d, which serves nowhere", d.Body, r.Version)
				}
			}
		}
		h.tell()
	}
	h.t.Fatal("the rollout does not come to rest")
	return 0
}

// tell appends the deployment's state to h.story if the state has changed.
func (h *traffic) tell() {
	d := h.deployment()
	parts := make([]string, 0, len(d.Routes))
	for _, r := range d.Routes {
		parts = append(parts, fmt.Sprintf("%d%% v%d", r.Percent, r.Version))
	}
	summary := fmt.Sprintf("%s | %s | %d jobs | %s", d.Status, strings.Join(parts, " "), len(d.Jobs), d.Reason)
	if summary != h.seen {
		h.story = append(h.story, fmt.Sprint(time.Duration(h.now-h.begin)*time.Millisecond, " | ", summary))
		h.seen = summary
	}
}

// pass advances the time in steps of a second.
func (h *traffic) pass(d time.Duration) {
	h.t.Helper()
	for end := h.now + d.Milliseconds(); h.now < end; h.now += 1000 {
		h.decide()
		h.roll()
		h.tell()
		h.ready()
	}
}

func (h *traffic) expect(story string) {
	h.t.Helper()
	if d := cmp.Diff(strings.Split(strings.TrimSpace(story), "\n"), h.story); d != "" {
		h.t.Error(d)
	}
}

func specOf(strategy string) jobfile.DeploySpec {
	s := jobfile.DefaultDeploy()
	s.Strategy = strategy
	return s
}

func broken(version int) wire.LiveStats {
	return wire.LiveStats{Version: version, Requests: 100, Errors: 10, P99MS: 20}
}

func healthy(version int) wire.LiveStats {
	return wire.LiveStats{Version: version, Requests: 100, P99MS: 20, Answers: 100, Right: 60, Predicted: 61}
}

func TestRollout_BlueGreenShiftsAllTrafficAtOnce(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("blue-green"))
	h.pass(time.Minute)
	h.version(2)
	h.start(2, specOf("blue-green"))
	h.live[2] = healthy(2)
	h.pass(2 * time.Hour)
	h.expect(`
0s | starting |  | 1 jobs | waits for replicas of version 1
1s | live | 100% v1 | 1 jobs | blue-green: version 1 has all of the traffic
1m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
1m1s | live | 100% v2 | 2 jobs | blue-green: version 2 has all of the traffic
1h1m1s | live | 100% v2 | 1 jobs | blue-green: version 2 has all of the traffic`)
}

func TestRollout_KeepsReplicasUntilTheirAnswersAreCounted(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("blue-green"))
	h.pass(time.Minute)
	h.version(2)
	h.start(2, specOf("blue-green"))
	h.pass(time.Minute)
	h.must(wire.CmdPutQuestions, wire.PutQuestions{Model: rasch, Version: 2})
	h.must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: "1", Student: "ann", Skill: "s"}}})
	h.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true})
	h.pass(10 * time.Minute)
	if h.deployment().Jobs[2] == "" {
		t.Error("the replicas were stopped before they had predicted the answer")
	}
	h.pass(time.Hour)
	if h.deployment().Jobs[2] != "" {
		t.Error("the replicas still run after an hour")
	}
}

func TestRollout_LaterRolloutsDoNotPostponeStoppingOldReplicas(t *testing.T) {
	h := newTraffic(t, 0)
	for version := 1; version <= 10; version++ {
		h.version(version)
		h.start(version, specOf("blue-green"))
		h.pass(25 * time.Second)
	}
	got := slices.Sorted(maps.Keys(h.deployment().Jobs))
	h.cluster.expect("versions with replicas", []int{8, 9, 10}, got)
}

func TestRollout_CanaryShiftsTrafficInSteps(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("canary"))
	h.pass(time.Minute)
	h.version(2)
	h.start(2, specOf("canary"))
	h.live[2] = healthy(2)
	h.pass(6 * time.Minute)
	h.live[2] = broken(2) // the breach is too short for a rollback
	h.pass(20 * time.Second)
	h.live[2] = healthy(2)
	h.pass(10 * time.Minute)
	h.expect(`
0s | starting |  | 1 jobs | waits for replicas of version 1
1s | live | 100% v1 | 1 jobs | canary: version 1 has all of the traffic
1m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
1m1s | shifting | 90% v1 10% v2 | 2 jobs | canary: 10 % for version 2
6m1s | shifting | 50% v1 50% v2 | 2 jobs | canary: 50 % for version 2
11m1s | live | 100% v2 | 2 jobs | canary: version 2 has all of the traffic`)
}

func TestRollout_RollsBackWhenThresholdIsExceeded(t *testing.T) {
	for name, c := range map[string]struct {
		stats wire.LiveStats
		say   string
	}{
		"errors": {broken(2), "its error rate 0.1 is above 0.02 for 30s"},
		"latency": {
			wire.LiveStats{Requests: 10, P99MS: 300, LatencyComparison: fasterVersion(1)},
			"its p99 latency of 300.0 ms is above 250 ms for 30s; " +
				"on the same 8 requests, it took 290.0 ms on average against 12.0 ms for version 1",
		},
		"quality": {
			wire.LiveStats{Comparison: &wire.LiveComparison{
				Version: 1, Students: 30, Answers: 900, Significant: true,
				Candidate: wire.LiveQuality{LogLoss: 0.7, Bias: 0.2}, Baseline: wire.LiveQuality{LogLoss: 0.6},
			}},
			"on the same 900 answers of 30 students, its log loss is 0.700 against 0.600 for version 1, " +
				"and its mean prediction is off by 0.20 against 0.00 (the calibration limit is 0.15)",
		},
	} {
		for _, strategy := range []string{"canary", "blue-green"} {
			h := newTraffic(t, 1)
			h.start(1, specOf(strategy))
			h.pass(time.Minute)
			h.version(2)
			h.start(2, specOf(strategy))
			h.live[2] = healthy(2)
			h.pass(time.Minute)
			h.story, h.live[2] = nil, c.stats
			h.pass(2 * time.Minute)
			h.expect(fmt.Sprintf(`
2m30s | rolled back | 100%% v1 | 2 jobs | version 2: %s
3m30s | rolled back | 100%% v1 | 1 jobs | version 2: %s`, c.say, c.say))
			m, _ := h.s.Read().Model(nil, rasch)
			if m.Production != 1 || t.Failed() {
				t.Errorf("%s, %s: version %d is in production", name, strategy, m.Production)
			}
		}
	}
}

func TestRollout_DoesNotRollBackOnTooFewSamples(t *testing.T) {
	for name, stats := range map[string]wire.LiveStats{
		"few requests": {Requests: 9, Errors: 9, P99MS: 9999, LatencyComparison: fasterVersion(1)},
		"few answers":  {Answers: 99, Right: 0, Predicted: 99},
		"at the bound": {Requests: 100, Errors: 2, P99MS: 250, Answers: 100, Right: 0, Predicted: 15, LatencyComparison: fasterVersion(1)},
	} {
		h := newTraffic(t, 1)
		h.start(1, specOf("blue-green"))
		h.pass(time.Minute)
		h.version(2)
		h.start(2, specOf("blue-green"))
		h.live[2] = stats
		h.pass(5 * time.Minute)
		if d := h.deployment(); d.Status != wire.Live || d.Routes[0].Version != 2 {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

func TestRollout_ManualChangeInvalidatesPendingDecision(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("blue-green"))
	h.pass(time.Minute)
	h.version(2)
	h.start(2, specOf("blue-green"))
	h.pass(time.Minute)
	h.live[2] = broken(2)
	h.pass(30 * time.Second)
	decisions, _, _ := placement.Rollout(h.s.Read(), h.now, func(string) map[int]wire.LiveStats { return h.live }, h.health)
	if len(decisions) != 1 || decisions[0].Number != wire.CmdMoveTraffic {
		t.Fatalf("decided %+v", decisions)
	}
	h.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Routes: []wire.Route{{Version: 1, Percent: 100}}, Force: true, Admin: true, Reason: "by hand"})
	if out := h.apply(decisions[0].Number, decisions[0].Body); out.Code != wire.CodeConflict {
		t.Errorf("the leader's decision goes over a person's: %+v", out)
	}
}

func TestRollout_StopsVersionThatNeverBecomesReady(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("blue-green"))
	h.pass(time.Minute)
	h.version(2)
	h.stuck[2] = true
	h.start(2, specOf("blue-green"))
	h.pass(15 * time.Minute)
	h.start(2, specOf("blue-green"))
	h.pass(time.Second)
	fail := func(cause wire.Cause) {
		h.t.Helper()
		k := h.s.Read().Tasks(nil, h.deployment().Jobs[2], state.ServeStage)[0]
		h.must(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "boom", Cause: cause})
		h.pass(20 * time.Second)
	}
	fail(wire.CauseTask)
	fail(wire.CauseNode)
	fail(wire.CauseTask)
	if h.deployment().Next != 2 {
		t.Error("given up too early")
	}
	fail(wire.CauseTask)
	h.start(2, specOf("blue-green"))
	h.pass(time.Second)
	fail(wire.CauseFatal)
	for k, line := range h.story { // job IDs contain a Raft index, which is removed here
		before, after, ok := strings.Cut(line, "replica serve2-")
		if _, rest, cut := strings.Cut(after, "/"); ok && cut {
			h.story[k] = before + "replica serve2/" + rest
		}
	}
	h.expect(`
0s | starting |  | 1 jobs | waits for replicas of version 1
1s | live | 100% v1 | 1 jobs | blue-green: version 1 has all of the traffic
1m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
11m0s | live | 100% v1 | 1 jobs | version 2: 0 of 2 replicas ready after 10 minutes
16m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
17m1s | live | 100% v1 | 1 jobs | version 2: replica serve2/serve/0 failed 3 times: boom
17m21s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
17m22s | live | 100% v1 | 1 jobs | version 2: replica serve2/serve/0 failed 1 times: boom`)
}

// An operator may promote another version in the registry while a canary runs. The canary must then be rolled back,
// because it was not evaluated against the new production version.
func TestRollout_RollsBackCanaryIfProductionVersionChanges(t *testing.T) {
	h := newTraffic(t, 1)
	h.start(1, specOf("canary"))
	h.pass(time.Minute)
	h.version(2)
	h.version(3)
	h.start(2, specOf("canary"))
	h.pass(time.Minute)
	h.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 3, Stage: wire.Production})
	h.story = nil
	h.pass(15 * time.Minute)
	h.expect(`
6m1s | shifting | 50% v1 50% v2 | 2 jobs | canary: 50 % for version 2
11m1s | rolled back | 100% v1 | 2 jobs | version 2 cannot receive traffic: version 2 of model rasch was compared with version 1, but in production is version 3: evaluate it again
12m1s | rolled back | 100% v1 | 1 jobs | version 2 cannot receive traffic: version 2 of model rasch was compared with version 1, but in production is version 3: evaluate it again`)
}

// For any sequence of requests, failures and times, the routes sum to 100 %, the state accepts the leader's decisions,
// and eventually one version is live.
func TestRollout_ConvergesToOneLiveVersionUnderRandomOperations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h := newTraffic(rt, 3)
		spec := specOf(rapid.SampledFrom([]string{"blue-green", "canary"}).Draw(rt, "strategy"))
		spec.Hold, spec.For = "20s", "5s"
		h.start(1, spec)
		for range rapid.IntRange(1, 12).Draw(rt, "steps") {
			version := rapid.IntRange(1, 3).Draw(rt, "version")
			switch rapid.IntRange(0, 6).Draw(rt, "what") {
			case 0, 1:
				h.start(version, spec)
			case 2:
				h.live[version] = rapid.SampledFrom([]wire.LiveStats{broken(version), healthy(version), {}}).Draw(rt, "stats")
			case 3:
				node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(rt, "node")
				h.apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: node, Status: wire.NodeDown})
				h.pass(3 * time.Second)
				h.node(node, 4)
			case 4:
				routes := []wire.Route{{Version: version, Percent: rapid.IntRange(1, 100).Draw(rt, "percent")}}
				routes = append(routes, wire.Route{Version: 1 + version%3, Percent: 100 - routes[0].Percent})
				h.apply(wire.CmdMoveTraffic, wire.MoveTraffic{
					Model: rasch, Routes: routes, Rollback: rapid.Bool().Draw(rt, "back"), Force: true, Admin: true, Reason: "r",
				})
			case 5:
				h.apply(wire.CmdStopDeployment, wire.StopDeployment{Model: rasch, Version: version})
			case 6:
				h.stuck[version] = rapid.Bool().Draw(rt, "stuck")
			}
			h.pass(time.Duration(rapid.IntRange(1, 40).Draw(rt, "seconds")) * time.Second)
			sum := 0
			for _, r := range h.deployment().Routes {
				sum += r.Percent
			}
			if len(h.deployment().Routes) > 0 && sum != 100 {
				rt.Fatalf("routes of %+v", h.deployment())
			}
		}
		clear(h.live)
		clear(h.stuck)
		h.pass(2 * time.Minute)
		if d := h.deployment(); d.Next != 0 && !d.Auto { // a manual traffic split stays until an operator changes it
			h.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true})
		}
		for end := h.now + 3*time.Hour.Milliseconds(); h.now < end; { // jump from one wake-up time to the next
			h.pass(2 * time.Second)
			if next := h.roll(); next > h.now {
				h.now = min(next, end)
			} else {
				h.now = end
			}
		}
		h.pass(2 * time.Second)
		d := h.deployment()
		if d.Status == wire.Ended && len(d.Jobs) == 0 {
			return
		}
		if d.Status != wire.Live && d.Status != wire.RolledBack || len(d.Routes) != 1 || len(d.Jobs) != 1 || len(h.s.Read().Replicas(rasch)) != 1 {
			rt.Fatalf("in the end: %+v, %v", d, h.s.Read().Replicas(rasch))
		}
	})
}
