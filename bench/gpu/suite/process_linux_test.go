package main

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
)

func newShell(t *testing.T) shell {
	t.Helper()
	return shell{dir: t.TempDir(), env: []string{"PATH=" + os.Getenv("PATH")}, log: io.Discard}
}

func TestShell_KillsAHungCommandWithItsOtherProcessGroups(t *testing.T) {
	t.Parallel()
	// Both processes ignore SIGTERM. With job control, the child has its own process group, as a benchmark's cluster does.
	const script = `trap "" TERM; set -m; sleep 600 & echo $! > child; wait`
	s := newShell(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	ended := make(chan error)
	go func() {
		_, err := s.output(ctx, command{args: []string{"bash", "-c", script}})
		ended <- err
	}()
	waiting := poll.Every(10 * time.Millisecond).Within(time.Minute)
	var child string
	waiting.Until(t, "the child's start", func() bool {
		text, _ := os.ReadFile(filepath.Join(s.dir, "child"))
		child = strings.TrimSpace(string(text))
		return child != ""
	})

	limit := errors.New("exceeded its limit")
	cancel(limit)
	if err := <-ended; !errors.Is(err, limit) {
		t.Errorf("error = %v, want %v", err, limit)
	}
	waiting.Until(t, "the child's end", func() bool {
		commandLine, _ := os.ReadFile("/proc/" + child + "/cmdline") // empty for a zombie
		return len(commandLine) == 0
	})
}

func TestShell_ReturnsTheOutputAndTheReasonOfAFailure(t *testing.T) {
	s := newShell(t)
	script := `echo "$FORM $TMPDIR"; echo progress >&2; echo "no memory" >&2; exit 3`
	out, err := s.output(t.Context(), command{args: []string{"bash", "-c", script}, env: []string{"FORM=steps"}})
	if want := "steps " + s.dir + "\n"; string(out) != want {
		t.Errorf("output = %q, want %q", out, want)
	}
	if want := "no memory (exit status 3)"; err == nil || err.Error() != want {
		t.Errorf("error = %v, want %q", err, want)
	}
}
