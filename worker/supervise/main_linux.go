package supervise

import (
	"context"
	"encoding/gob"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Time limits and periods of a supervisor.
const (
	killWait         = 5 * time.Second        // for SIGKILL to take effect
	killRetry        = 5 * time.Millisecond   // between two rounds of SIGKILL
	memoryCheckEvery = 100 * time.Millisecond // between two measurements of the memory
)

// Main is the main function of a supervisor: it runs the command that the worker sends, and returns
// the exit code of the supervisor. If ctx ends, the command is ended.
func Main(ctx context.Context) int {
	// The parent-death signal comes when the thread that started the command ends, and no_new_privs
	// is set for a thread. So everything runs on this one.
	runtime.LockOSThread()
	unix.CloseOnExec(requestFD)
	unix.CloseOnExec(reportFD)
	request, report := os.NewFile(requestFD, "request"), os.NewFile(reportFD, "report")
	var c Command
	d := gob.NewDecoder(request)
	if err := d.Decode(&c); err != nil {
		return 1 // the worker is gone, or a person has started this by hand
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	go func() {
		_, _ = io.Copy(io.Discard, request) // nothing more comes: only the end of the pipe matters
		end()
	}()
	if err := gob.NewEncoder(report).Encode(superviseCommand(ctx, c)); err != nil {
		return 1
	}
	return 0
}

// superviseCommand runs the command, and ends all processes that it leaves.
func superviseCommand(ctx context.Context, c Command) Outcome {
	if err := adoptOrphans(); err != nil {
		return Outcome{Exit: -1, Error: err.Error()}
	}
	pid, err := startCommand(c)
	if err != nil {
		return Outcome{Exit: -1, Error: err.Error()}
	}
	limitMemory(pid, c.MemoryMB)
	r := newReaper(pid)
	o := Outcome{Exit: -1}
	awaitCommand(ctx, &o, c, r)
	ended := r.ended()
	alive, stuck := killTree(r.all)
	if ended {
		o.Killed = alive
	}
	o.Stuck = stuck
	if r.ended() {
		o.Exit, o.Signal = r.status.ExitStatus(), 0
		if r.status.Signaled() {
			o.Signal = int(r.status.Signal())
		}
	}
	if o.Exit != 0 && !o.Stopped && c.MemoryMB > 0 {
		o.Memory = o.Memory || r.peak.Load() > max(megabytes(c.MemoryMB), ownPeak())
	}
	return o
}

// adoptOrphans makes this process the parent of all orphans below it, and takes away what the
// command must not have: new privileges, inherited files and core dumps.
func adoptOrphans() error {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("cannot become a child subreaper: %w", err)
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("cannot set no_new_privs: %w", err)
	}
	// The command must not use other files that this process has inherited. An old kernel does not
	// have this call; Go opens its own files close-on-exec anyway.
	_ = unix.CloseRange(reportFD+1, ^uint(0), unix.CLOSE_RANGE_CLOEXEC)
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		return fmt.Errorf("turn off core dumps: %w", err)
	}
	return nil
}

// startCommand starts the command in a session and process group of its own, and returns its
// process ID. The command dies with the supervisor.
func startCommand(c Command) (int, error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return 0, err
	}
	defer null.Close() //nolint:errcheck // read only
	return syscall.ForkExec(c.Path, c.Args, &syscall.ProcAttr{
		Dir: c.Dir, Env: append(c.Env, Mark+"="+c.Dir), Files: []uintptr{null.Fd(), 1, 2},
		Sys: &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL},
	})
}

// limitMemory limits the data of each process of the command, and makes the command the first that
// the kernel kills if the machine runs out of memory. Errors do not matter: the command may have
// ended already.
func limitMemory(pid, memoryMB int) {
	_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("1000"), 0)
	if memoryMB > 0 {
		limit := uint64(2 * megabytes(memoryMB))
		_ = unix.Prlimit(pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: limit, Max: limit}, nil)
	}
}

// megabytes returns the number of bytes in n MiB.
func megabytes(n int) int64 { return int64(n) << 20 }

// awaitCommand waits until the command has ended or has to be ended, and records the reason in o.
func awaitCommand(ctx context.Context, o *Outcome, c Command, r *reaper) {
	stop := ctx.Done()
	var kill, checkMemory <-chan time.Time
	if c.MemoryMB > 0 {
		checkMemory = time.After(memoryCheckEvery)
	}
	for {
		select {
		case <-r.main:
			return
		case <-stop:
			stop, o.Stopped = nil, true
			signalTree(unix.SIGTERM)
			kill = time.After(Grace)
		case <-kill:
			return
		case <-checkMemory:
			began := time.Now()
			if memoryExceeds(descendantsOf(os.Getpid()), megabytes(c.MemoryMB)) {
				o.Memory = true
				return
			}
			checkMemory = time.After(max(memoryCheckEvery, 10*time.Since(began)))
		}
	}
}
