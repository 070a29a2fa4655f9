package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
)

// startedDemo is a failover demo in its own process group and temporary directory.
type startedDemo struct {
	*exec.Cmd
	temporary string
	stderr    bytes.Buffer
}

// startFailoverDemo starts the demo, and returns once it has printed a line that contains text.
func startFailoverDemo(t *testing.T, text string) *startedDemo {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	d := &startedDemo{Cmd: exec.CommandContext(ctx, os.Args[0], "demo", "--failover", "--stay"), temporary: t.TempDir()}
	d.Env = []string{"TMPDIR=" + d.temporary}
	d.Stderr = &d.stderr
	d.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stdout, err := d.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Start(); err != nil {
		t.Fatal(err)
	}
	awaitLine(t, stdout, text)
	return d
}

// findNodes returns the IDs of the processes that run in the demo's directory.
func (d *startedDemo) findNodes() (pids []int) {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd") // the pattern is valid
	for _, link := range links {
		dir, err := os.Readlink(link)
		if err == nil && strings.HasPrefix(dir, d.temporary) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(link))) // the pattern selects numbers
			pids = append(pids, pid)
		}
	}
	return pids
}

// checkEnd waits for the demo, and checks its exit code and that it has left nothing behind.
func (d *startedDemo) checkEnd(t *testing.T, want int) {
	t.Helper()
	_ = d.Wait() // the exit code is checked below
	if got := d.ProcessState.ExitCode(); got != want {
		t.Errorf("exit code = %d, want %d: %s", got, want, &d.stderr)
	}
	if pids := d.findNodes(); len(pids) > 0 {
		t.Errorf("the processes %v remain, want none", pids)
	}
	if left, err := os.ReadDir(d.temporary); len(left) > 0 || err != nil {
		t.Errorf("the temporary directory contains %v (%v), want nothing", left, err)
	}
}

func TestFailoverDemo_LeavesNothingAfterCtrlC(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, after  string
		isRepetition bool
	}{
		{name: "while the nodes start", after: "1. Start"},
		{name: "while the pipeline starts", after: "2. Train"},
		{name: "during the election", after: "3. Kill", isRepetition: true},
		{name: "during the restart", after: "4. Restart", isRepetition: true},
		{name: "during the second training", after: "5. Train", isRepetition: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.isRepetition {
				tiertest.SkipRepetition(t, "the earlier moments of this test")
			}
			d := startFailoverDemo(t, c.after)
			if err := syscall.Kill(-d.Process.Pid, syscall.SIGINT); err != nil {
				t.Fatal(err)
			}
			d.checkEnd(t, 130)
		})
	}
}

func TestFailoverDemo_NodesExitIfDemoIsKilled(t *testing.T) {
	t.Parallel()
	d := startFailoverDemo(t, "The web UI")
	if got := len(d.findNodes()); got != 6 {
		t.Errorf("%d nodes run, want 6", got)
	}
	if err := d.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = d.Wait() // reports the signal
	poll.UntilNoError(t, "the nodes' exit", func() error {
		if pids := d.findNodes(); len(pids) > 0 {
			return fmt.Errorf("the processes %v remain", pids)
		}
		return nil
	})
}

func TestFailoverDemo_FailsIfNodeCrashes(t *testing.T) {
	t.Parallel()
	d := startFailoverDemo(t, "The web UI")
	pids := d.findNodes()
	if len(pids) == 0 {
		t.Fatal("no node runs, want 6")
	}
	if err := syscall.Kill(pids[0], syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	d.checkEnd(t, 1)
	if got, want := d.stderr.String(), "ended unexpectedly (signal: killed)"; !strings.Contains(got, want) {
		t.Errorf("the error is %q, want it to contain %q", got, want)
	}
}
