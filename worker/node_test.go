package worker

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// inSimulatedTime runs f as a parallel test in a synctest bubble, with a new fake cluster.
func inSimulatedTime(t *testing.T, f func(t *testing.T, c *cluster)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { f(t, newCluster()) })
}

func TestNode_RunsTaskAndReportsResult(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		config := testConfig(t, c)
		config.Kernels = "portable"
		n, err := Start(context.Background(), config)
		if err != nil {
			t.Fatal(err)
		}
		defer closeNode(t, c, n)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		token := c.assign("job/stage/0", stagekind.Noop, jobfile.Batch, "")
		started := time.Now()
		c.await(t, "result", func() bool { return len(c.results) == 1 })
		if d := time.Since(started); d > 100*time.Millisecond {
			t.Errorf("took %s", d)
		}
		if r := c.results[0]; r.Task != "job/stage/0" || r.Token != token || r.Error != "" || r.Cause != wire.CauseNone {
			t.Errorf("result %+v", r)
		}
		if len(c.nodes) != 1 || c.nodes[0].ID != "w1" || c.nodes[0].Addr != n.Addr() || c.nodes[0].Kernels != "portable" || c.nodes[0].Resources.Cores != 2 {
			t.Errorf("registered as %+v", c.nodes)
		}
		delay(time.Hour) // wait, to check that the task is not run or reported twice
		if len(c.results) != 1 || len(c.sessions) != 1 || n.ID() != "w1" {
			t.Errorf("%d results, %d sessions", len(c.results), len(c.sessions))
		}
	})
}

func TestNode_ReportsFailureCause(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		for _, k := range []struct {
			kind     stagekind.Kind
			settings string
			cause    wire.Cause
			text     string
		}{
			{stagekind.Noop, `{"fail_attempts":1}`, wire.CauseTask, "attempt 1 fails"},
			{stagekind.Noop, `{"fail_attempts":"x"}`, wire.CauseFatal, "settings of stage"},
			{"polka", ``, wire.CauseFatal, `kind "polka"`},
			{stagekind.Trial, `{}`, wire.CauseTask, "without a training round"},
		} {
			before := len(c.results)
			c.assign("job/stage/0", k.kind, jobfile.Batch, k.settings)
			c.await(t, "result", func() bool { return len(c.results) > before })
			r := c.results[before]
			if r.Cause != k.cause || !strings.Contains(r.Error, k.text) {
				t.Errorf("%s %s: cause %q, error %q", k.kind, k.settings, r.Cause, r.Error)
			}
		}
	})
}

func TestNode_SurvivesCoordinatorOutage(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		c.down = true
		n := startNode(t, c)
		defer closeNode(t, c, n)
		delay(time.Minute)
		c.update(func() { c.down = false })
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		c.update(func() { c.down = true })
		delay(time.Hour) // the lease expires; the work continues, but cannot publish anything
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		c.update(func() { c.down = false })
		c.await(t, "the noop's result", func() bool { return len(c.results) == 1 })
		if active := n.activeTasks(); len(active) != 1 || active[0].a.Task.ID != "job/idle/0" || len(c.sessions) != 1 {
			t.Errorf("%d tasks held, %d sessions", len(active), len(c.sessions))
		}
	})
}

// The coordinator is unreachable when the task ends.
func TestNode_HoldsResultUntilLeaseIsRenewed(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Batch, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		c.update(func() { c.down = true })
		n.activeTasks()[0].stop(errDrained) // end the task's work while the coordinator is down
		delay(20 * time.Minute)
		c.update(func() { c.down = false })
		c.await(t, "the result", func() bool { return len(c.results) == 1 })
		if c.results[0].Cause != wire.CauseDrain {
			t.Errorf("result %+v", c.results[0])
		}
		c.await(t, "log lines", func() bool { return len(c.assignments) == 0 })
	})
}

func TestNode_DoesNotResendRejectedResult(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		c.refuse = &wire.Error{Code: wire.CodeConflict, Message: "old token"}
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		delay(time.Hour)
		if len(c.results) != 1 {
			t.Errorf("told %d times", len(c.results))
		}
	})
}

func TestNode_ReportsARefusedResultAsAFailure(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		c.refuse = &wire.Error{Code: wire.CodeInvalid, Message: "wrong manifest"}
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		delay(time.Hour)
		if len(c.results) != 2 || c.results[1].Cause != wire.CauseTask || !strings.Contains(c.results[1].Error, "wrong manifest") {
			t.Errorf("got %+v, want the result and then one failure with the reason", c.results)
		}
	})
}

func TestNode_ResendsResultAfterCoordinatorError(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		c.refuse = &wire.Error{Code: wire.CodeNoLeader, Message: "no leader"}
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		c.await(t, "tries", func() bool { return len(c.results) > 3 })
		c.update(func() { c.refuse = nil })
		c.await(t, "an end", func() bool { return len(c.assignments) == 0 })
	})
}

func TestNode_RevokedTaskPublishesNothing(t *testing.T) {
	for how, revoke := range map[string]func(c *cluster){
		"view":  func(c *cluster) { delete(c.assignments, "job/idle/0") },
		"lease": func(c *cluster) { c.lost = []wire.TokenOf{{Task: "job/idle/0", Token: 12}} },
	} {
		t.Run(how, func(t *testing.T) {
			inSimulatedTime(t, func(t *testing.T, c *cluster) {
				n := startNode(t, c)
				defer closeNode(t, c, n)
				if err := n.Ready(t.Context()); err != nil {
					t.Fatal(err)
				}
				token := c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
				c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
				active := n.activeTasks()
				c.update(func() {
					revoke(c)
					for k := range c.lost {
						c.lost[k].Token = token
					}
				})
				select {
				case <-active[0].done:
				case <-time.After(10 * time.Second):
					t.Fatal("goes on")
				}
				delay(time.Minute)
				if len(c.results) != 0 {
					t.Errorf("published %+v", c.results)
				}
			})
		})
	}
}

func TestNode_IgnoresStaleViews(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		active := n.activeTasks()[0]
		c.update(func() { c.views = []wire.TasksReply{{Index: 3}, {Index: 4}} }) // stale replies, like those of a lagging follower
		delay(time.Minute)
		if active.ended() || len(n.activeTasks()) != 1 || len(c.views) != 0 {
			t.Error("a view of the past ended a task")
		}
	})
}

func TestNode_RestartsTaskOnNewToken(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		old := n.activeTasks()[0]
		token := c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease for the new token", func() bool { return len(c.renewed) == 2 })
		if active := n.activeTasks(); !old.ended() || len(active) != 1 || active[0].a.Task.Token != token || len(c.results) != 0 {
			t.Errorf("old over: %v, held: %d, results: %d", old.ended(), len(active), len(c.results))
		}
	})
}

func TestNode_StartsNewSessionAfterBeingDeclaredLost(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		old := n.activeTasks()[0]
		c.update(func() { c.gone = true; c.index = 1; delete(c.assignments, "job/idle/0") }) // simulate a new coordinator that has an older state
		c.await(t, "a second session", func() bool { return len(c.sessions) == 2 })
		if !old.ended() || c.sessions[0] == c.sessions[1] {
			t.Errorf("old task over: %v, sessions %v", old.ended(), c.sessions)
		}
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		c.await(t, "a result", func() bool { return len(c.results) == 1 })
	})
}

func TestNode_RegistersAgainIfUnknownToCoordinator(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.update(func() { c.sessions = append(c.sessions, "another's") }) // the coordinator now rejects this node's session
		c.await(t, "a new session", func() bool { return len(c.sessions) == 3 })
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		c.await(t, "a result", func() bool { return len(c.results) == 1 })
	})
}

func TestDrain_ReturnsTasksToCoordinator(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/service/0", stagekind.Idle, jobfile.Service, "")
		c.assign("job/batch/0", stagekind.Idle, jobfile.Batch, "")
		c.await(t, "leases", func() bool { return len(c.renewed) == 2 })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		begun := time.Now()
		if err := n.Drain(ctx); err != nil {
			t.Errorf("drain: %v", err)
		}
		if d := time.Since(begun); d < time.Minute || d > time.Minute+2*time.Second {
			t.Errorf("took %s: the batch task has a minute", d)
		}
		if len(c.results) != 2 || c.results[0].Task != "job/service/0" || c.results[0].Cause != wire.CauseDrain ||
			c.results[1].Cause != wire.CauseDrain || c.drained != 1 {
			t.Errorf("results %+v, drained %d", c.results, c.drained)
		}
		c.assign("job/late/0", stagekind.Noop, jobfile.Batch, "")
		c.await(t, "the late task's return", func() bool { return len(c.results) == 3 })
		if c.results[2].Cause != wire.CauseDrain {
			t.Errorf("late task: %+v", c.results[2])
		}
	})
}

func TestDrain_StopsWhenContextEnds(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		c.assign("job/service/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		c.update(func() { c.down = true })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		begun := time.Now()
		if err := n.Drain(ctx); err == nil {
			t.Error("drained without a coordinator")
		}
		if d := time.Since(begun); d > 12*time.Second {
			t.Errorf("took %s", d)
		}
	})
}

func TestClose_StopsTasksWithoutReportingResults(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		begun := time.Now()
		closeNode(t, c, n)
		closeNode(t, c, n) // a second Close does nothing
		if time.Since(begun) > time.Second || len(c.results) != 0 {
			t.Errorf("took %s, told %v", time.Since(begun), c.results)
		}
		if err := n.Ready(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestStart_ReportsEveryConfigError(t *testing.T) {
	t.Parallel()
	_, err := Start(t.Context(), Config{Kernels: "abacus"})
	if err == nil {
		t.Fatal("started")
	}
	for _, what := range []string{"id", "data directory", "coordinator", "listener", "logger", `"abacus"`} {
		if !strings.Contains(err.Error(), what) {
			t.Errorf("%q does not name %s", err, what)
		}
	}
	cfg := testConfig(t, newCluster())
	cfg.DataDir = "/dev/null/x"
	if _, err := Start(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "/dev/null") {
		t.Errorf("bad folder: %v", err)
	}
}

func TestNode_WaitsForEarlierRunOfSameTask(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		nothing := func(error) {}
		slow := &runningTask{lease: newLease(), revoke: nothing, stop: nothing, done: make(chan struct{})}
		n.mu.Lock()
		n.tasks["job/noop/0"] = slow // an earlier run that is slow to end
		n.mu.Unlock()
		c.assign("job/noop/0", stagekind.Noop, jobfile.Batch, "")
		delay(time.Minute)
		if len(c.results) != 0 {
			t.Error("two runs of a task at the same time")
		}
		close(slow.done)
		c.await(t, "a result", func() bool { return len(c.results) == 1 })
	})
}

// slowRenewal delays the responses to renewals.
type slowRenewal struct{ *cluster }

func (s slowRenewal) Renew(ctx context.Context, node string, r wire.RenewRequest) (wire.RenewReply, error) {
	reply, err := s.cluster.Renew(ctx, node, r)
	delay(2 * time.Second)
	return reply, err
}

func TestLease_StartsWhenRenewalIsSent(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		cfg := testConfig(t, c)
		cfg.API = slowRenewal{c}
		n, err := Start(context.Background(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		defer closeNode(t, c, n)
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a renewal", func() bool { return len(c.renewed) == 1 })
		sent := time.Now()
		c.update(func() { c.down = true })
		delay(4 * time.Second)
		if live, _ := n.activeTasks()[0].lease.live(); !live {
			t.Errorf("no lease %s after its renewal was sent", time.Since(sent))
		}
		delay(time.Second)
		if live, _ := n.activeTasks()[0].lease.live(); live {
			t.Errorf("a lease %s after its renewal was sent", time.Since(sent))
		}
	})
}
