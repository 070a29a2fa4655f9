//go:build kubernetes

package kubernetes_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
)

// Paths and addresses on the node; see cluster/run.
const (
	repository  = "/run/workdir"
	testdata    = repository + "/cli/package/kubernetes/testdata"
	previous    = "/run/files/previous" // the source and the binary of the last release without authentication
	released    = "/run/files/released" // the same for the latest release
	nodeAddress = "10.200.0.1"
)

const (
	commandTimeout = 10 * time.Minute
	waitTimeout    = 6 * time.Minute
)

// A shell runs commands as one user of the cluster, who has a home directory of their own. The chart is at
// cli/package/helm in that directory, as it is in a clone of the repository.
type shell struct {
	t    *testing.T
	home string
	env  []string
}

func newShell(t *testing.T) *shell {
	t.Helper()
	if os.Getenv("CLUSTER_STATE") == "" {
		t.Skip(`this test runs inside the test cluster; use "make kubernetes"`)
	}
	home := t.TempDir()
	if err := os.Symlink(repository+"/cli", filepath.Join(home, "cli")); err != nil {
		t.Fatal(err)
	}
	return &shell{t: t, home: home, env: append(os.Environ(), "HOME="+home, "PATH="+testdata+"/bin:"+os.Getenv("PATH"))}
}

// try runs a bash script and returns its standard output. An error includes both outputs.
func (s *shell) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = s.home, s.env, &stdout, &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s: %w\n%s%s", script, err, &stdout, &stderr)
	}
	return strings.TrimSpace(stdout.String()), nil
}

// run formats and runs a script that must succeed.
func (s *shell) run(format string, args ...any) string {
	s.t.Helper()
	out, err := s.try(fmt.Sprintf(format, args...))
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// waitUntil polls until check returns nil. After waitTimeout, it fails the test with check's last error.
func waitUntil(t *testing.T, what string, check func() error) {
	t.Helper()
	poll.Every(time.Second).Within(waitTimeout).UntilNoError(t, what, check)
}

func secondsSince(start time.Time) string {
	return fmt.Sprintf("%.0f s", time.Since(start).Seconds())
}

// slots is a semaphore that limits how many tests install a Helm release at once, because more releases would overload
// two cores. The migration test takes longest, so it runs without a slot.
var slots = make(chan struct{}, 2)

// runInParallel calls t.Parallel, and then waits for a free slot.
func runInParallel(t *testing.T) {
	t.Helper()
	t.Parallel()
	if testing.Short() {
		return // with -short, there are only three releases, so no slot is needed
	}
	slots <- struct{}{}
	t.Cleanup(func() { <-slots })
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("not part of the short form")
	}
}
