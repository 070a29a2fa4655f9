//go:build linux

package supervise

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/dataplane/support/poll"
)

// asWorker is the first argument that makes the test binary act as a worker that runs a command, so that a test can
// kill the worker.
const asWorker = "__worker"

func TestMain(m *testing.M) {
	if Asked(os.Args) {
		// With os.Exit, the test binary would write coverage messages into the command's output.
		syscall.Exit(Main(context.Background()))
	}
	if len(os.Args) > 3 && os.Args[1] == asWorker {
		_, _ = Run(context.Background(), shell(os.Args[2], os.Args[3]), os.Stdout, os.Stderr)
		syscall.Exit(0)
	}
	goleak.VerifyTestMain(m)
}

func shell(dir, script string) Command {
	return Command{Path: "/bin/sh", Args: []string{"sh", "-c", script}, Dir: dir, Env: []string{"PATH=" + os.Getenv("PATH")}}
}

// testContext returns a context that times out after two minutes, so that no test hangs.
func testContext(t *testing.T) (context.Context, context.CancelFunc) {
	t.Helper()
	return context.WithTimeout(t.Context(), 2*time.Minute)
}

// mustRun returns the outcome without its usage, which differs between runs.
func mustRun(t *testing.T, c Command) (o Outcome, stdout, stderr string) {
	t.Helper()
	var out, err bytes.Buffer
	ctx, cancel := testContext(t)
	defer cancel()
	o, runErr := Run(ctx, c, &out, &err)
	if runErr != nil {
		t.Fatal(runErr)
	}
	o.CPUMS = 0
	o.PeakBytes = 0
	return o, out.String(), err.String()
}

func TestRun_ReportsUsageOfDescendants(t *testing.T) {
	t.Parallel()
	const size = 200 << 20
	command := shell(t.TempDir(), "dd if=/dev/zero of=/dev/null bs=200M count=1; true")
	o, err := Run(t.Context(), command, new(bytes.Buffer), new(bytes.Buffer))
	if err != nil {
		t.Fatal(err)
	}
	if o.PeakBytes < size {
		t.Errorf("peak = %d bytes, want at least %d", o.PeakBytes, size)
	}
	if o.CPUMS == 0 {
		t.Error("CPU time = 0, want a positive time")
	}
}

func TestRun_UsesGivenDirectoryAndEnvironment(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := shell(dir, `pwd; echo "$WORD" >&2; env | cut -d= -f1 | sort | tr '\n' ' '; read x; echo "[$x]"; exit 3`)
	c.Env = append(c.Env, "WORD=a\xffb")
	o, out, err := mustRun(t, c)
	if o != (Outcome{Exit: 3}) {
		t.Errorf("outcome %+v", o)
	}
	if want := dir + "\nCOHORT_EXEC PATH PWD WORD []\n"; out != want {
		t.Errorf("stdout %q, want %q", out, want)
	}
	if err != "a\xffb\n" {
		t.Errorf("stderr %q", err)
	}
	if o, _, _ := mustRun(t, shell(dir, "kill -SEGV $$")); o != (Outcome{Exit: -1, Signal: 11}) {
		t.Errorf("outcome %+v", o)
	}
	if o, _, _ := mustRun(t, Command{Path: dir, Args: []string{"x"}, Dir: dir}); !strings.Contains(o.Error, "permission denied") {
		t.Errorf("outcome %+v", o)
	}
}

func TestRun_DropsPrivilegesCoreDumpsAndInheritedFiles(t *testing.T) {
	t.Parallel()
	o, out, _ := mustRun(t, shell(t.TempDir(), `grep NoNewPrivs /proc/self/status; ulimit -c; ls /proc/self/fd | tr '\n' ' '; cat /proc/$$/oom_score_adj; cat /proc/self/stat`))
	want := []string{"NoNewPrivs:\t1\n0\n0 1 2 3 1000\n"} // descriptor 3 is the directory that ls is reading
	for _, w := range want {
		if !strings.HasPrefix(out, w) || o.Exit != 0 {
			t.Errorf("outcome %+v, output %q, want %q", o, out, w)
		}
	}
	// The shell leads its own session and process group.
	f := strings.Fields(out[strings.LastIndexByte(out, ')'):])
	if parent, group, session := f[2], f[3], f[4]; parent != group || group != session {
		t.Errorf("parent %s, group %s, session %s", parent, group, session)
	}
}

// hangingScript returns a script that starts background processes in every way that might escape the supervisor, and
// writes their PIDs to files in its directory. The script then runs trap (a trap command, or ":"), prints "ready", and
// runs rest.
func hangingScript(trap, rest string) string {
	return `sleep 1000 & echo $! > a.pid
setsid sh -c 'echo $$ > b.pid; exec sleep 1000' &
(setsid sh -c 'trap "" TERM; echo $$ > c.pid; while :; do sleep 1000; done' >/dev/null 2>&1 &)
(env -i setsid sh -c 'trap "" TERM HUP INT; echo $$ > d.pid; exec sleep 1000' &)
until [ -s a.pid ] && [ -s b.pid ] && [ -s c.pid ] && [ -s d.pid ]; do sleep 0.01; done
` + trap + `
echo ready
` + rest
}

// awaitGone waits for the processes that hangingScript started to exit.
func awaitGone(t *testing.T, dir string, within time.Duration, count int) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.pid"))
	if err != nil || len(names) != count {
		t.Fatalf("files %v: %v", names, err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		if err := poll.Every(5*time.Millisecond).Within(within).Wait(t.Context(), func() bool { return !isRunning(pid) }); err != nil {
			t.Fatalf("%s: process %d still runs", filepath.Base(name), pid)
		}
	}
}

func isRunning(pid int) bool {
	_, over := parentOf(pid)
	return !over
}

func TestRun_LeavesNoProcessAfterCommandExits(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	o, out, _ := mustRun(t, shell(dir, hangingScript(":", "exit 0")))
	awaitGone(t, dir, 0, 4)
	if o.Exit != 0 || o.Killed < 4 || o.Stuck != 0 || out != "ready\n" {
		t.Errorf("outcome %+v, output %q", o, out)
	}
}

func TestRun_KillsStoppedCommandAfterGracePeriod(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		trap, rest string
		stops      func(took time.Duration, o Outcome) bool
	}{
		"heeds":   {":", "wait", func(_ time.Duration, o Outcome) bool { return o.Signal == 15 }},
		"cleans":  {"trap 'echo cleaned; exit 4' TERM", "wait", func(_ time.Duration, o Outcome) bool { return o.Exit == 4 }},
		"ignores": {"trap '' TERM", "while :; do sleep 1000; done", func(took time.Duration, o Outcome) bool { return took > Grace && o.Signal == 9 }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			ctx, cancel := testContext(t)
			defer cancel()
			out := &triggerWriter{word: "ready", then: cancel}
			var err bytes.Buffer
			o, runErr := Run(ctx, shell(dir, hangingScript(c.trap, c.rest)), out, &err)
			if runErr != nil { // Run also fails if the supervisor takes longer than exitWait
				t.Fatal(runErr)
			}
			took := time.Since(out.at)
			awaitGone(t, dir, 0, 4)
			if !o.Stopped || !c.stops(took, o) {
				t.Errorf("outcome %+v after %v", o, took)
			}
			if (name == "cleans") != strings.Contains(out.b.String(), "cleaned") {
				t.Errorf("output %q", out.b.String())
			}
		})
	}
}

// triggerWriter calls w.then as soon as w.word has been written to it.
type triggerWriter struct {
	word string
	then func()
	at   time.Time
	b    bytes.Buffer
}

func (w *triggerWriter) Write(b []byte) (int, error) {
	w.b.Write(b)
	if w.at.IsZero() && strings.Contains(w.b.String(), w.word) {
		w.at = time.Now()
		w.then()
	}
	return len(b), nil
}

func TestRun_LeavesNoProcessWhenWorkerIsKilled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ctx, cancel := testContext(t)
	defer cancel()
	worker := exec.CommandContext(ctx, "/proc/self/exe", asWorker, dir, hangingScript("trap '' TERM", "while :; do sleep 1000; done"))
	worker.Stdout = &triggerWriter{word: "ready", then: func() { _ = worker.Process.Kill() }}
	worker.WaitDelay = 30 * time.Second
	if err := worker.Run(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Fatalf("the worker ended with %v", err)
	}
	awaitGone(t, dir, 30*time.Second, 4)
}

func TestRun_LeavesNoMarkedProcessWhenSupervisorIsKilled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ctx, cancel := testContext(t)
	defer cancel()
	script := strings.Replace(hangingScript(":", "kill -9 $PPID; wait"), "env -i ", "", 1)
	_, err := Run(ctx, shell(dir, script), &bytes.Buffer{}, &bytes.Buffer{})
	if !errors.Is(err, ErrLost) {
		t.Fatalf("error %v", err)
	}
	awaitGone(t, dir, 30*time.Second, 4)
	// The command itself is killed even if it has cleared its environment.
	dir = t.TempDir()
	_, err = Run(ctx, shell(dir, "exec env -i sh -c 'echo $$ > a.pid; kill -9 $PPID; exec sleep 1000'"), &bytes.Buffer{}, &bytes.Buffer{})
	if !errors.Is(err, ErrLost) {
		t.Fatalf("error %v", err)
	}
	awaitGone(t, dir, 30*time.Second, 1)
}

// startSleeping starts a process with the given value of Mark. The process exits after 30 seconds.
func startSleeping(t *testing.T, mark string, more ...string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), "sleep", append([]string{"30"}, more...)...)
	c.Env = []string{Mark + "=" + mark}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	return c
}

func awaitKilled(t *testing.T, c *exec.Cmd) {
	t.Helper()
	if err := c.Wait(); err == nil || err.Error() != "signal: killed" {
		t.Fatalf("got %v", err)
	}
}

func TestSweep_KillsOnlyMarkedProcesses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ours, below, other := startSleeping(t, dir), startSleeping(t, dir+"/x"), startSleeping(t, dir+"y")
	Sweep(dir)
	awaitKilled(t, ours)
	awaitKilled(t, below)
	if err := other.Process.Signal(syscall.Signal(0)); err != nil || !isRunning(other.Process.Pid) {
		t.Errorf("another's process is gone: %v", err)
	}
	_ = other.Process.Kill()
	_ = other.Wait()
}

// A process's environment is briefly unreadable after it starts. A long argument list widens that window.
func TestIsMarked_RecognisesJustStartedProcess(t *testing.T) {
	t.Parallel()
	dir, nothings := t.TempDir(), slices.Repeat([]string{"0"}, 150_000)
	for range 10 {
		c := startSleeping(t, dir, nothings...)
		for yes, known := isMarked(c.Process.Pid, dir); !yes; yes, known = isMarked(c.Process.Pid, dir) {
			if known {
				t.Fatal("the process is taken for another's")
			}
		}
		Sweep(dir)
		awaitKilled(t, c)
	}
}

func TestRun_EnforcesMemoryLimit(t *testing.T) {
	t.Parallel()
	ballast := bytes.Repeat([]byte{1}, 300<<20) // the worker's own memory must not count toward the command's limit
	t.Cleanup(func() { runtime.KeepAlive(ballast) })
	for name, c := range map[string]struct {
		script string
		over   bool
	}{
		"slow":     {"x=$(head -c 20000000 /dev/zero | tr '\\0' x); sleep 1000; :", false},
		"hog":      {"exec tail -n 1 /dev/zero", true},
		"at once":  {"dd if=/dev/zero of=/dev/null bs=140M count=1; exit 1", true}, // exits before the first measurement
		"together": {"for i in 1 2 3 4 5 6; do (x=$(head -c 15000000 /dev/zero | tr '\\0' x); sleep 1000; :) & done; wait", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if !c.over { // the command stays within its limit, so the test stops it
				time.AfterFunc(time.Second, cancel)
			}
			command := shell(t.TempDir(), c.script)
			command.MemoryMB = 80
			o, err := Run(ctx, command, &bytes.Buffer{}, &bytes.Buffer{})
			if err != nil || o.Memory != c.over || o.Stopped == c.over {
				t.Errorf("outcome %+v, %v", o, err)
			}
		})
	}
}

func TestRun_StopsForkBomb(t *testing.T) {
	t.Parallel()
	ctx, cancel := testContext(t)
	defer cancel()
	out := &triggerWriter{word: "ready", then: cancel}
	// The fork bomb is bounded: the recursion stops at depth 6.
	o, err := Run(ctx, shell(t.TempDir(), `echo ready; n=0; trap '' TERM; f() { while [ $n -lt 6 ]; do n=$((n+1)); f & done; sleep 1000; }; f`), out, &bytes.Buffer{})
	if err != nil || !o.Stopped || o.Stuck != 0 { // Run fails if the supervisor needs more than exitWait
		t.Errorf("got %+v, %v; want a stopped command with no process left", o, err)
	}
}
