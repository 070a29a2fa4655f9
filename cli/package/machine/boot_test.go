package machine

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
)

// bootWait is the timeout for booting or shutting down a machine, and for the Until function.
const bootWait = 2 * time.Minute

// Machine is a booted Debian system that runs until its test ends.
type Machine struct {
	t   testing.TB
	pid string // host PID of the machine's init process
}

// Boot boots the Debian root file system in the directory debian. The directory is not modified.
func Boot(t testing.TB, debian string) *Machine {
	t.Helper()
	dir := t.TempDir()
	ctx, kill := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, "./boot", debian, dir)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	m := &Machine{t: t}
	t.Cleanup(func() {
		timer := time.AfterFunc(bootWait, kill)
		defer timer.Stop()
		if t.Failed() {
			log, _ := m.Try("journalctl", "--no-pager", "-u", "cohort-*") // best effort
			t.Logf("%s\n%s", output.String(), log)
		}
		if _, err := m.Try("systemctl", "poweroff"); err != nil {
			kill()
		}
		if err := cmd.Wait(); err != nil {
			t.Errorf("the machine did not shut down gracefully: %v\n%s", err, output.String())
		}
	})
	Until(t, "a machine has started", func() bool {
		text, err := os.ReadFile(filepath.Join(dir, "pid"))
		m.pid = strings.TrimSpace(string(text))
		if err != nil || m.pid == "" {
			return false
		}
		out, err := m.Try("systemctl", "is-system-running", "--wait")
		return err == nil && strings.TrimSpace(out) == "running"
	})
	return m
}

// Until polls until done returns true. It fails the test after bootWait.
func Until(t testing.TB, what string, done func() bool) {
	t.Helper()
	poll.Every(100*time.Millisecond).Within(bootWait).Until(t, what, done)
}

// Try runs a program on the machine, as root in /root, and returns its combined output.
func (m *Machine) Try(words ...string) (string, error) {
	enter := []string{"-t", m.pid, "-a", "-r", "-w", "env", "-i", "-C", "/root", "HOME=/root", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}
	cmd := exec.CommandContext(context.Background(), "nsenter", append(enter, words...)...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// Run is like Try, but fails the test on an error.
func (m *Machine) Run(words ...string) string {
	m.t.Helper()
	out, err := m.Try(words...)
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", strings.Join(words, " "), err, out)
	}
	return out
}

// Shell runs a shell command on the machine, and fails the test on an error.
func (m *Machine) Shell(line string) string {
	m.t.Helper()
	return m.Run("sh", "-euc", line)
}

// Copy copies a local file to a path on the machine.
func (m *Machine) Copy(file, path string) {
	m.t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(filepath.Join("/proc", m.pid, "root", path), text, 0o644)
	}
	if err != nil {
		m.t.Fatal(err)
	}
}

// Process returns the PID of a systemd unit's main process, or 0 if the unit is not running.
func (m *Machine) Process(unit string) int {
	m.t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(m.Run("systemctl", "show", "-P", "MainPID", unit)))
	if err != nil {
		m.t.Fatal(err)
	}
	return pid
}
