package supervise

import (
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// reaper waits for every child of the process, including orphans that it has adopted.
type reaper struct {
	main   chan struct{}   // closed when the command has ended
	all    chan struct{}   // closed when no child is left
	status unix.WaitStatus // the command's exit status; valid once main is closed
	peak   atomic.Int64    // largest resident size of any one process, in bytes
	cpu    atomic.Int64    // CPU time of the processes that have ended, in nanoseconds
}

// newReaper starts a reaper; pid is the command's process.
func newReaper(pid int) *reaper {
	r := &reaper{main: make(chan struct{}), all: make(chan struct{})}
	go r.reap(pid)
	return r
}

// reap waits for children until none is left. It closes r.main when process pid, the command, exits.
func (r *reaper) reap(pid int) {
	defer close(r.all)
	for {
		var status unix.WaitStatus
		var used unix.Rusage
		got, err := unix.Wait4(-1, &status, 0, &used)
		switch {
		case err == unix.EINTR: //nolint:errorlint // Wait4 returns a plain errno
			continue
		case err != nil: // no child is left
			return
		}
		r.peak.Store(max(r.peak.Load(), used.Maxrss<<10))
		r.cpu.Add(used.Utime.Nano() + used.Stime.Nano())
		if got == pid {
			r.status = status
			close(r.main)
		}
	}
}

// ended reports whether the command has ended, so that status may be read.
func (r *reaper) ended() bool {
	select {
	case <-r.main:
		return true
	default:
		return false
	}
}

// ownPeak returns the peak resident size of this process, in bytes. The kernel's peak for a child includes the parent's
// memory between fork and exec, so only a higher peak was caused by the command. ownPeak reads /proc, because Getrusage
// would likewise include the memory of the worker that forked this supervisor.
func ownPeak() int64 {
	text, _ := os.ReadFile("/proc/self/status")
	return sizeIn(text, "VmHWM:")
}

// signalTree sends a signal to all descendants of this process.
func signalTree(signal unix.Signal) {
	for _, pid := range descendantsOf(os.Getpid()) {
		_ = unix.Kill(pid, signal) // the process may have exited
	}
}

// killTree kills all descendants of this process. It returns how many it found, and how many are left after killWait.
// It sends SIGSTOP first, so that no process can fork while it walks the tree. noChildren must be closed when no child
// is left.
func killTree(noChildren <-chan struct{}) (found, left int) {
	deadline := time.Now().Add(killWait)
	for seen := map[int]bool{}; ; {
		for round, grown := 0, true; grown && round < 1000; round++ {
			grown = false
			for _, pid := range descendantsOf(os.Getpid()) {
				if !seen[pid] {
					seen[pid] = true
					grown = true
					_ = unix.Kill(pid, unix.SIGSTOP) // the process may have exited
				}
			}
		}
		for pid := range seen {
			_ = unix.Kill(pid, unix.SIGKILL) // the process may have exited
		}
		select {
		case <-noChildren:
			return len(seen), 0
		case <-time.After(killRetry):
		}
		if time.Now().After(deadline) {
			return len(seen), len(descendantsOf(os.Getpid()))
		}
	}
}
