package systemd_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cohort/cli/package/systemd"
)

// node is a fake whose readiness and liveness the test controls.
type node struct {
	ready  chan struct{}
	broken atomic.Bool
	asked  atomic.Int32 // number of Live calls while the node was broken
}

func (n *node) Ready(ctx context.Context) error {
	select {
	case <-n.ready:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *node) Live(context.Context) error {
	if n.broken.Load() {
		n.asked.Add(1)
		return errors.New("broken")
	}
	return nil
}

// manager is the notification socket of a fake service manager.
type manager struct{ *net.UnixConn }

func newManager(t *testing.T) (manager, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notify")
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() }) //nolint:errcheck // nothing is read any more
	return manager{conn}, path
}

// next returns the next message, or "" if none arrives in time.
func (m manager) next(t *testing.T, within time.Duration) string {
	t.Helper()
	if err := m.SetReadDeadline(time.Now().Add(within)); err != nil {
		t.Fatal(err)
	}
	text := make([]byte, 1024)
	n, err := m.Read(text)
	if err != nil {
		return ""
	}
	return string(text[:n])
}

// expect skips watchdog messages, and checks that the next message has the given prefix.
func (m manager) expect(t *testing.T, begin string) {
	t.Helper()
	for {
		switch text := m.next(t, time.Minute); {
		case strings.HasPrefix(text, begin):
			return
		case text != "WATCHDOG=1":
			t.Fatalf("the service manager was told %q, want %s", text, begin)
		}
	}
}

func TestReport_NotifiesSystemdOfNodeState(t *testing.T) {
	t.Parallel()
	m, path := newManager(t)
	n := &node{ready: make(chan struct{})}
	s := systemd.Report(t.Context(), map[string]string{"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "30000"}, n, slog.New(slog.DiscardHandler))
	if text := m.next(t, 50*time.Millisecond); text != "" {
		t.Errorf("before the node is ready: %q", text)
	}
	close(n.ready)
	m.expect(t, "READY=1")
	if text := m.next(t, time.Minute); text != "WATCHDOG=1" {
		t.Errorf("of a node that lives: %q", text)
	}
	reloaded := false
	s.Reload(func() {
		m.expect(t, "RELOADING=1\nMONOTONIC_USEC=")
		reloaded = true
	})
	m.expect(t, "READY=1")

	n.broken.Store(true)
	for before := n.asked.Load(); n.asked.Load() < before+2; { // wait for two more liveness checks, so that any earlier keep-alive has been received
		m.next(t, 10*time.Millisecond)
	}
	if text := m.next(t, 100*time.Millisecond); text != "" || !reloaded {
		t.Errorf("of a node that is broken: %q; reloaded: %v", text, reloaded)
	}
	s.Stop()
	m.expect(t, "STOPPING=1")
}

func TestReport_SendsNothingWithoutSystemd(t *testing.T) {
	t.Parallel()
	n := &node{}
	n.broken.Store(true)
	s := systemd.Report(t.Context(), map[string]string{"WATCHDOG_USEC": "1000"}, n, slog.New(slog.DiscardHandler))
	reloaded := false
	s.Reload(func() { reloaded = true })
	s.Stop()
	if !reloaded || n.asked.Load() > 0 {
		t.Errorf("reloaded: %v, asked %d times", reloaded, n.asked.Load())
	}
}

// Watchdog settings that are inherited from a parent process do not apply to this process.
func TestReport_IgnoresInheritedWatchdog(t *testing.T) {
	t.Parallel()
	m, path := newManager(t)
	n := &node{ready: make(chan struct{})}
	close(n.ready)
	s := systemd.Report(t.Context(), map[string]string{"NOTIFY_SOCKET": path, "WATCHDOG_USEC": "1000", "WATCHDOG_PID": "1"}, n, slog.New(slog.DiscardHandler))
	m.expect(t, "READY=1")
	if text := m.next(t, 50*time.Millisecond); text != "" {
		t.Errorf("the service manager was told %q", text)
	}
	s.Stop()
}
