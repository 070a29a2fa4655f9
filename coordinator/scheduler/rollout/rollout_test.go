package rollout_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/rollout"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func broken(version int) wire.LiveStats {
	return wire.LiveStats{Version: version, Requests: 100, Errors: 10, P99MS: 20}
}

func healthy(version int) wire.LiveStats {
	return wire.LiveStats{Version: version, Requests: 100, P99MS: 20, Answers: 100, Right: 60, Predicted: 61}
}

func TestRollout_BlueGreenShiftsAllTrafficAtOnce(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Live[2] = healthy(2)
	h.Pass(2 * time.Hour)
	h.Expect(`
0s | starting |  | 1 jobs | waits for replicas of version 1
1s | live | 100% v1 | 1 jobs | blue-green: version 1 has all of the traffic
1m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
1m1s | live | 100% v2 | 2 jobs | blue-green: version 2 has all of the traffic
1h1m1s | live | 100% v2 | 1 jobs | blue-green: version 2 has all of the traffic`)
}

func TestRollout_KeepsReplicasUntilTheirAnswersAreCounted(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Must(wire.CmdPutQuestions, wire.PutQuestions{Model: schedulertest.Rasch, Version: 2})
	h.Must(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: "1", Student: "ann", Skill: "s"}}})
	h.Must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: schedulertest.Rasch, Rollback: true})
	h.Pass(10 * time.Minute)
	if h.Deployment().Jobs[2] == "" {
		t.Error("the replicas were stopped before they had predicted the answer")
	}
	h.Pass(time.Hour)
	if h.Deployment().Jobs[2] != "" {
		t.Error("the replicas still run after an hour")
	}
}

func TestRollout_LaterRolloutsDoNotPostponeStoppingOldReplicas(t *testing.T) {
	h := schedulertest.NewTraffic(t, 0)
	for version := 1; version <= 10; version++ {
		h.Version(version)
		h.Start(version, schedulertest.SpecOf("blue-green"))
		h.Pass(25 * time.Second)
	}
	got := slices.Sorted(maps.Keys(h.Deployment().Jobs))
	h.Cluster.Expect("versions with replicas", []int{8, 9, 10}, got)
}

func TestRollout_CanaryShiftsTrafficInSteps(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf("canary"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf("canary"))
	h.Live[2] = healthy(2)
	h.Pass(6 * time.Minute)
	h.Live[2] = broken(2) // the breach is too short for a rollback
	h.Pass(20 * time.Second)
	h.Live[2] = healthy(2)
	h.Pass(10 * time.Minute)
	h.Expect(`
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
			h := schedulertest.NewTraffic(t, 1)
			h.Start(1, schedulertest.SpecOf(strategy))
			h.Pass(time.Minute)
			h.Version(2)
			h.Start(2, schedulertest.SpecOf(strategy))
			h.Live[2] = healthy(2)
			h.Pass(time.Minute)
			h.Story, h.Live[2] = nil, c.stats
			h.Pass(2 * time.Minute)
			h.Expect(fmt.Sprintf(`
2m30s | rolled back | 100%% v1 | 2 jobs | version 2: %s
3m30s | rolled back | 100%% v1 | 1 jobs | version 2: %s`, c.say, c.say))
			m, _ := h.Store.Read().Model(nil, schedulertest.Rasch)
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
		h := schedulertest.NewTraffic(t, 1)
		h.Start(1, schedulertest.SpecOf("blue-green"))
		h.Pass(time.Minute)
		h.Version(2)
		h.Start(2, schedulertest.SpecOf("blue-green"))
		h.Live[2] = stats
		h.Pass(5 * time.Minute)
		if d := h.Deployment(); d.Status != wire.Live || d.Routes[0].Version != 2 {
			t.Errorf("%s: unexpected deployment %+v", name, d)
		}
	}
}

func TestRollout_ManualChangeInvalidatesPendingDecision(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Live[2] = broken(2)
	h.Pass(30 * time.Second)
	decisions, _, _ := rollout.Decide(h.Store.Read(), h.Now, func(string) map[int]wire.LiveStats { return h.Live }, h.Health)
	if len(decisions) != 1 || decisions[0].Number != wire.CmdMoveTraffic {
		t.Fatalf("decided %+v", decisions)
	}
	h.Must(wire.CmdMoveTraffic, wire.MoveTraffic{
		Model: schedulertest.Rasch, Routes: []wire.Route{{Version: 1, Percent: 100}}, Force: true, Admin: true, Reason: "by hand",
	})
	if out := h.Apply(decisions[0].Number, decisions[0].Body); out.Code != wire.CodeConflict {
		t.Errorf("the leader's decision goes over a person's: %+v", out)
	}
}

func TestRollout_StopsVersionThatNeverBecomesReady(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Start(1, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Stuck[2] = true
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Pass(15 * time.Minute)
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Second)
	fail := func(cause wire.Cause) {
		h.T.Helper()
		k := h.Store.Read().Tasks(nil, h.Deployment().Jobs[2], state.ServeStage)[0]
		h.Must(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "boom", Cause: cause})
		h.Pass(20 * time.Second)
	}
	fail(wire.CauseTask)
	fail(wire.CauseNode)
	fail(wire.CauseTask)
	if h.Deployment().Next != 2 {
		t.Error("given up too early")
	}
	fail(wire.CauseTask)
	h.Start(2, schedulertest.SpecOf("blue-green"))
	h.Pass(time.Second)
	fail(wire.CauseFatal)
	for k, line := range h.Story { // job IDs contain a Raft index, which is removed here
		before, after, ok := strings.Cut(line, "replica serve2-")
		if _, rest, cut := strings.Cut(after, "/"); ok && cut {
			h.Story[k] = before + "replica serve2/" + rest
		}
	}
	h.Expect(`
0s | starting |  | 1 jobs | waits for replicas of version 1
1s | live | 100% v1 | 1 jobs | blue-green: version 1 has all of the traffic
1m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
11m0s | live | 100% v1 | 1 jobs | version 2: 0 of 2 replicas ready after 10 minutes
16m0s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
17m1s | live | 100% v1 | 1 jobs | version 2: replica serve2/serve/0 failed 3 times: boom
17m21s | starting | 100% v1 | 2 jobs | waits for replicas of version 2
17m22s | live | 100% v1 | 1 jobs | version 2: replica serve2/serve/0 failed 1 times: boom`)
}

// Until an upgrade is finished, an operator may promote another version while a canary runs. The canary must then be rolled back,
// because it was not evaluated against the new production version.
func TestRollout_RollsBackCanaryIfProductionVersionChanges(t *testing.T) {
	h := schedulertest.NewTrafficAtLevel(t, featurelevel.ProtectedRollouts-1, 1)
	h.Start(1, schedulertest.SpecOf("canary"))
	h.Pass(time.Minute)
	h.Version(2)
	h.Version(3)
	h.Start(2, schedulertest.SpecOf("canary"))
	h.Pass(time.Minute)
	h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 3, Stage: wire.Production})
	h.Story = nil
	h.Pass(15 * time.Minute)
	h.Expect(`
6m1s | shifting | 50% v1 50% v2 | 2 jobs | canary: 50 % for version 2
11m1s | rolled back | 100% v1 | 2 jobs | version 2 cannot receive traffic: version 2 of model rasch was compared with version 1, but in production is version 3: evaluate it again
12m1s | rolled back | 100% v1 | 1 jobs | version 2 cannot receive traffic: version 2 of model rasch was compared with version 1, but in production is version 3: evaluate it again`)
}

// For any sequence of requests, failures and times, the routes sum to 100 %, the state accepts the leader's decisions,
// and eventually one version is live.
func TestRollout_ConvergesToOneLiveVersionUnderRandomOperations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		h := schedulertest.NewTraffic(rt, 3)
		spec := schedulertest.SpecOf(rapid.SampledFrom([]string{"blue-green", "canary"}).Draw(rt, "strategy"))
		spec.Hold, spec.For = "20s", "5s"
		h.Start(1, spec)
		for range rapid.IntRange(1, 12).Draw(rt, "steps") {
			version := rapid.IntRange(1, 3).Draw(rt, "version")
			switch rapid.IntRange(0, 6).Draw(rt, "what") {
			case 0, 1:
				h.Start(version, spec)
			case 2:
				h.Live[version] = rapid.SampledFrom([]wire.LiveStats{broken(version), healthy(version), {}}).Draw(rt, "stats")
			case 3:
				node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(rt, "node")
				h.Apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: node, Status: wire.NodeDown})
				h.Pass(3 * time.Second)
				h.Node(node, 4)
			case 4:
				routes := []wire.Route{{Version: version, Percent: rapid.IntRange(1, 100).Draw(rt, "percent")}}
				routes = append(routes, wire.Route{Version: 1 + version%3, Percent: 100 - routes[0].Percent})
				h.Apply(wire.CmdMoveTraffic, wire.MoveTraffic{
					Model: schedulertest.Rasch, Routes: routes, Rollback: rapid.Bool().Draw(rt, "back"), Force: true, Admin: true, Reason: "r",
				})
			case 5:
				h.Apply(wire.CmdStopDeployment, wire.StopDeployment{Model: schedulertest.Rasch, Version: version})
			case 6:
				h.Stuck[version] = rapid.Bool().Draw(rt, "stuck")
			}
			h.Pass(time.Duration(rapid.IntRange(1, 40).Draw(rt, "seconds")) * time.Second)
			sum := 0
			for _, r := range h.Deployment().Routes {
				sum += r.Percent
			}
			if len(h.Deployment().Routes) > 0 && sum != 100 {
				rt.Fatalf("routes of %+v", h.Deployment())
			}
		}
		clear(h.Live)
		clear(h.Stuck)
		h.Pass(2 * time.Minute)
		if d := h.Deployment(); d.Next != 0 && !d.Auto { // a manual traffic split stays until an operator changes it
			h.Must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: schedulertest.Rasch, Rollback: true})
		}
		for end := h.Now + 3*time.Hour.Milliseconds(); h.Now < end; { // jump from one wake-up time to the next
			h.Pass(2 * time.Second)
			if next := h.Roll(); next > h.Now {
				h.Now = min(next, end)
			} else {
				h.Now = end
			}
		}
		h.Pass(2 * time.Second)
		d := h.Deployment()
		if d.Status == wire.Ended && len(d.Jobs) == 0 {
			return
		}
		isSettled := d.Status == wire.Live || d.Status == wire.RolledBack
		if !isSettled || len(d.Routes) != 1 || len(d.Jobs) != 1 || len(h.Store.Read().Replicas(schedulertest.Rasch)) != 1 {
			rt.Fatalf("in the end: %+v, %v", d, h.Store.Read().Replicas(schedulertest.Rasch))
		}
	})
}
