//go:build linux

package worker

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
	"cohort/worker/supervise"
)

// An idle stage never ends by itself, so only the timeout can end these tasks.
func TestTask_FailsAfterTimeout(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		for limit, want := range map[time.Duration]string{
			10 * time.Minute:                "10m",
			90 * time.Minute:                "1h30m",
			2 * time.Hour:                   "2h",
			1500 * time.Millisecond:         "1.5s",
			time.Minute + 10*time.Second:    "1m10s",
			10*time.Minute + 20*time.Second: "10m20s",
		} {
			if limit > time.Hour && !tiertest.Repeats() {
				continue // each simulated hour takes seconds
			}
			before := len(c.results)
			began := time.Now()
			c.update(func() {
				c.assignments["job/load/0"] = wire.Assignment{
					Task:  wire.Task{ID: "job/load/0", Status: wire.Running, Token: c.index + 1, Attempt: 1},
					Stage: wire.Stage{Job: "job", Name: "load", Kind: stagekind.Idle, Run: jobfile.Batch, Timeout: limit.Milliseconds()},
				}
			})
			delay(limit - time.Millisecond)
			c.update(func() {
				if len(c.results) != before {
					t.Fatalf("ended before %v: %+v", limit, c.results[before])
				}
			})
			delay(time.Second)
			c.await(t, "a result", func() bool { return len(c.results) > before })
			r := c.results[before]
			if r.Cause != wire.CauseTask || r.Error != "stage load took longer than "+want {
				t.Errorf("after %v: %+v", time.Since(began), r)
			}
		}
	})
}

// execTask adds a task that runs a command.
func (c *cluster) execTask(t *testing.T, timeout time.Duration, s wire.ExecSettings) {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	c.update(func() {
		c.assignments["job/run/0"] = wire.Assignment{
			Task:  wire.Task{ID: "job/run/0", Status: wire.Running, Token: c.index + 1, Attempt: 1},
			Stage: wire.Stage{Job: "job", Name: "run", Kind: stagekind.Exec, Run: jobfile.Batch, Settings: text, Timeout: timeout.Milliseconds()},
		}
	})
}

func (c *cluster) hasLogLine(line string) bool {
	return strings.Contains("\n"+strings.Join(c.lines, "\n")+"\n", "\nout | "+line+"\n")
}

func TestExec_RunsCommandWhenAllowed(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Exec = []string{"sh"}
	left := filepath.Join(cfg.DataDir, "exec", "old-1")
	if err := os.MkdirAll(left, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(left, "rows"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(left, 0o500); err != nil {
		t.Fatal(err)
	}
	link := supervise.LinkShortPath(left)
	orphan := exec.CommandContext(t.Context(), "sleep", "100") // exits after 100 s, so the test cannot hang forever
	orphan.Env = []string{supervise.Mark + "=" + left}
	if err := orphan.Start(); err != nil {
		t.Fatal(err)
	}
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	if err := orphan.Wait(); err == nil || err.Error() != "signal: killed" {
		t.Errorf("what an earlier worker left ended with %v", err)
	}
	if _, err := os.Stat(left); !os.IsNotExist(err) {
		t.Errorf("the folder of an earlier worker: %v", err)
	}
	if _, err := os.Lstat(link); !os.IsNotExist(err) {
		t.Errorf("looking for the link of an earlier worker gave %v, want it removed", err)
	}
	c.execTask(t, time.Minute, wire.ExecSettings{Command: []string{"sh", "-c", "echo hello; echo x > out"}, Outputs: []string{"out"}})
	c.await(t, "a result", func() bool { return len(c.results) == 1 && c.hasLogLine("hello") })
	if r := c.results[0]; r.Error != "" || len(r.Outputs["out"]) != 64 || !c.nodes[0].Exec {
		t.Errorf("result %+v of %+v", r, c.nodes)
	}
	if got := c.nodes[0].Programs; !slices.Contains(got, "sh") {
		t.Errorf("registered programs = %q, want them to include sh", got)
	}
	c.execTask(t, 300*time.Millisecond, wire.ExecSettings{Command: []string{"sh", "-c", "sleep 1000 & setsid sleep 1000 & wait"}})
	c.await(t, "a time-out", func() bool { return len(c.results) == 2 })
	if r := c.results[1]; r.Cause != wire.CauseTask || r.Error != "stage run took longer than 300ms" {
		t.Errorf("result %+v", r)
	}
	c.execTask(t, 0, wire.ExecSettings{Command: []string{"cat"}})
	c.await(t, "a refusal", func() bool { return len(c.results) == 3 })
	if r := c.results[2]; r.Cause != wire.CauseFatal || !strings.Contains(r.Error, `program "cat" is not allowed on this worker; allowed: sh`) {
		t.Errorf("result %+v", r)
	}
}

func TestClose_StopsRunningCommands(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Exec = []string{"sh"}
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	c.execTask(t, 0, wire.ExecSettings{Command: []string{"sh", "-c", "echo ready; trap '' TERM; while :; do sleep 1000; done"}})
	c.await(t, "the command", func() bool { return c.hasLogLine("ready") })
	closeNode(t, c, n) // The command never exits by itself, so Close returns only if it kills the command.
	if len(c.results) > 0 {
		t.Errorf("got results %+v, want none", c.results)
	}
	if left, err := os.ReadDir(filepath.Join(cfg.DataDir, "exec")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestExec_IsDisabledByDefault(t *testing.T) {
	t.Parallel()
	c := newCluster()
	n := startNode(t, c)
	defer closeNode(t, c, n)
	c.execTask(t, 0, wire.ExecSettings{Command: []string{"sh"}})
	c.await(t, "a refusal", func() bool { return len(c.results) == 1 })
	if r := c.results[0]; r.Cause != wire.CauseFatal || !strings.Contains(r.Error, "this worker allows no commands") || c.nodes[0].Exec {
		t.Errorf("result %+v of %+v", r, c.nodes)
	}
	cfg := testConfig(t, c)
	cfg.Exec = []string{"*"}
	if _, err := Start(context.Background(), cfg); err == nil || !strings.Contains(err.Error(), `exec: "*" must be a program name`) {
		t.Errorf("error %v", err)
	}
}

func TestExec_HidesGPUsThatAPeerOffers(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Exec = []string{"sh"}
	cfg.PeerOffersGPUs = true
	n, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	c.execTask(t, time.Minute, wire.ExecSettings{Command: []string{"sh", "-c", `test "$CUDA_VISIBLE_DEVICES" = -1`}})
	c.await(t, "a result", func() bool { return len(c.results) == 1 })
	if got := c.results[0].Error; got != "" {
		t.Errorf("error = %q, want the command to find CUDA_VISIBLE_DEVICES=-1", got)
	}
}

func TestExec_AsksForARetryUnlessTheCommandRunsOnce(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		stage   wire.Stage
		command string
		want    wire.Cause
	}{
		"failure":        {stage: wire.Stage{RunsOnce: true}, command: "exit 1", want: wire.CauseFatal},
		"missing output": {stage: wire.Stage{RunsOnce: true}, command: "true", want: wire.CauseFatal},
		"with retries":   {command: "exit 1", want: wire.CauseTask},
		"missing input": {
			stage: wire.Stage{RunsOnce: true, Inputs: map[string]string{"in": strings.Repeat("0", 64)}}, command: "true", want: wire.CauseTask,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster()
			cfg := testConfig(t, c)
			cfg.Exec = []string{"sh"}
			n, err := Start(context.Background(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer closeNode(t, c, n)
			s := tc.stage
			s.Kind = stagekind.Exec
			s.Settings = []byte(`{"command": ["sh", "-c", "` + tc.command + `"], "outputs": ["out"]}`)
			c.update(func() {
				c.assignments["job/run/0"] = wire.Assignment{Task: wire.Task{ID: "job/run/0", Status: wire.Running, Token: c.index + 1}, Stage: s}
			})
			c.await(t, "a result", func() bool { return len(c.results) == 1 })
			if r := c.results[0]; r.Cause != tc.want {
				t.Errorf("cause of %q = %s, want %s", r.Error, r.Cause, tc.want)
			}
		})
	}
}

func TestExec_KeepsOutputsAfterATimeout(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Exec = []string{"sh"}
	n, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	s := wire.ExecSettings{Command: []string{"sh", "-c", "echo x > out; echo saved; sleep 1000"}, Outputs: []string{"out"}}
	var r wire.TaskResult
	for k, isSaved := 0, false; !isSaved; k++ { // on a busy machine, a short timeout may end before the command has saved
		c.execTask(t, 200*time.Millisecond<<k, s)
		c.await(t, "a timeout", func() bool {
			if len(c.results) <= k {
				return false
			}
			r = c.results[k]
			isSaved = c.hasLogLine("saved")
			return true
		})
	}
	if !strings.Contains(r.Error, "took longer than") {
		t.Errorf("error = %q, want the timeout", r.Error)
	}
	if r.Outputs["out"] == "" {
		t.Errorf("outputs = %v, want out", r.Outputs)
	}
}

func TestExec_EndsACommandAtTheWorkersExecTimeout(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Exec = []string{"sh"}
	cfg.ExecTimeout = 100 * time.Millisecond
	n, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	c.execTask(t, 0, wire.ExecSettings{Command: []string{"sh", "-c", "sleep 1000"}})
	c.await(t, "a timeout", func() bool { return len(c.results) == 1 })
	if got := c.results[0].Error; !strings.Contains(got, "exec_timeout") {
		t.Errorf("error = %q, want it to name exec_timeout", got)
	}
}
