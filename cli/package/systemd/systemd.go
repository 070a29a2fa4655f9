// Package systemd reports the status of this process to the systemd service manager. It implements
// the Type=notify protocol described in sd_notify(3) and systemd.service(5).
package systemd

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// readyWait is how long to wait for a node to become ready. After that, the node is reported as ready anyway, because
// it may be waiting for other nodes that start only after this one.
const readyWait = 30 * time.Second

// A Node is a coordinator or worker whose status is reported to the service manager.
type Node interface {
	// Ready blocks until the node is working in the cluster.
	Ready(ctx context.Context) error
	// Live returns an error if the node needs a restart. The result must not depend on other nodes.
	Live(ctx context.Context) error
}

// A Service reports the status of one node. It does nothing if the process has no service manager.
type Service struct {
	conn     net.Conn // nil without a service manager
	watchdog time.Duration
	log      *slog.Logger
	stop     context.CancelFunc
	loop     sync.WaitGroup
}

// Report reports a node's status until Stop is called. It sends READY=1 first, and then watchdog keep-alives while the
// node is live. env provides NOTIFY_SOCKET and the watchdog settings.
func Report(ctx context.Context, env map[string]string, node Node, log *slog.Logger) *Service {
	s := &Service{log: log, stop: func() {}}
	address := env["NOTIFY_SOCKET"]
	if address == "" {
		return s
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", address)
	if err != nil {
		log.Warn("cannot connect to the service manager", "error", err)
		return s
	}
	s.conn = conn
	s.watchdog = watchdogOf(env)
	ctx, s.stop = context.WithCancel(ctx)
	s.loop.Go(func() { s.run(ctx, node) })
	return s
}

// watchdogOf returns the watchdog timeout, after which the service manager restarts a silent process. 0 means that the
// watchdog is disabled.
func watchdogOf(env map[string]string) time.Duration {
	if pid := env["WATCHDOG_PID"]; pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return 0
	}
	µs, err := strconv.ParseInt(env["WATCHDOG_USEC"], 10, 64)
	if err != nil || µs < 0 {
		return 0
	}
	return time.Duration(µs) * time.Microsecond
}

func (s *Service) run(ctx context.Context, node Node) {
	wait, cancel := context.WithTimeout(ctx, readyWait)
	defer cancel()
	if err := node.Ready(wait); err != nil && ctx.Err() == nil {
		s.log.Warn("the node has started but is not ready yet", "error", err)
	}
	if ctx.Err() != nil {
		return
	}
	s.send("READY=1")
	if s.watchdog == 0 {
		return
	}
	ticker := time.NewTicker(s.watchdog / 3)
	defer ticker.Stop()
	for {
		s.sendKeepAlive(ctx, node)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// sendKeepAlive sends a watchdog keep-alive if the node is live.
func (s *Service) sendKeepAlive(ctx context.Context, node Node) {
	ctx, cancel := context.WithTimeout(ctx, s.watchdog/3)
	defer cancel()
	if err := node.Live(ctx); err == nil {
		s.send("WATCHDOG=1")
	} else if ctx.Err() != context.Canceled { //nolint:errorlint // ctx.Err is never wrapped
		s.log.Error("the node is unhealthy: the service manager will restart it", "error", err)
	}
}

// Reload runs f, which applies a new configuration. It notifies the service manager before and after.
func (s *Service) Reload(f func()) {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // every Linux has this clock
	s.send("RELOADING=1", fmt.Sprintf("MONOTONIC_USEC=%d", now.Nano()/int64(time.Microsecond)))
	f()
	s.send("READY=1")
}

// Stop ends the reports and sends STOPPING=1.
func (s *Service) Stop() {
	s.stop()
	s.loop.Wait()
	s.send("STOPPING=1")
	if s.conn != nil {
		s.conn.Close() //nolint:errcheck // nothing is sent any more
		s.conn = nil
	}
}

// send sends NAME=VALUE assignments in one datagram.
func (s *Service) send(assignments ...string) {
	if s.conn == nil {
		return
	}
	if _, err := s.conn.Write([]byte(strings.Join(assignments, "\n"))); err != nil {
		s.log.Warn("cannot send the node's status to the service manager", "error", err)
	}
}
