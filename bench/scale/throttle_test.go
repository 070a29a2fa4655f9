package scale

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// A throttled process runs during one of throttleSlots time slots, and is stopped during the others.
const (
	throttleSlots = 8
	slotLength    = time.Millisecond
)

// Throttle gives each of its processes the same fraction of a core, with SIGSTOP and SIGCONT. A process cannot save up
// the time during which it waits, so it behaves like a slow machine. Under a cgroup quota it could, and short waits for
// the network would cost nothing.
type Throttle struct {
	mu    sync.Mutex
	slots [throttleSlots]int // process IDs; 0 if the slot is free
}

// Add throttles a child process until remove is called, which leaves it stopped or running. A slot must be free.
func (t *Throttle) Add(pid int) (remove func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	slot := slices.Index(t.slots[:], 0)
	t.slots[slot] = pid
	_ = unix.Kill(pid, unix.SIGSTOP) // if the process has ended, its job fails
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.slots[slot] = 0
	}
}

// Run passes the first core from slot to slot until ctx is done. It runs on the second core, because it would
// otherwise wait for the process that it must stop.
func (t *Throttle) Run(ctx context.Context) error {
	return onCores(1, 1, func() error {
		for slot := 0; ctx.Err() == nil; slot = (slot + 1) % throttleSlots {
			t.runSlot(slot)
		}
		return nil
	})
}

// runSlot lets a slot's process run for slotLength. It ignores errors, because they mean that a thread has ended.
func (t *Throttle) runSlot(slot int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	pid, end := t.slots[slot], time.Now().Add(slotLength)
	var threads []os.DirEntry
	if pid != 0 {
		_ = unix.Kill(pid, unix.SIGCONT)
		threads, _ = os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	}
	for time.Now().Before(end) {
		rest := unix.NsecToTimespec(time.Until(end).Nanoseconds())
		_ = unix.Nanosleep(&rest, nil) // Go's timers are too coarse
	}
	// A signal to the process would go to a sleeping thread, which must wait for the running thread's time slice.
	for _, thread := range threads {
		tid, _ := strconv.Atoi(thread.Name())
		_ = unix.Tgkill(pid, tid, unix.SIGSTOP)
	}
}

// onCores calls start, and confines it and the processes that it starts to n cores. first is an index into the cores that
// this process may use, and wraps around.
func onCores(first, n int, start func() error) error {
	runtime.LockOSThread() // a child inherits the affinity of the thread that starts it
	defer runtime.UnlockOSThread()
	var allowed, chosen unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return fmt.Errorf("read the CPU affinity: %w", err)
	}
	var cores []int
	for core := 0; len(cores) < allowed.Count(); core++ {
		if allowed.IsSet(core) {
			cores = append(cores, core)
		}
	}
	for k := range n {
		chosen.Set(cores[(first+k)%len(cores)])
	}
	if err := unix.SchedSetaffinity(0, &chosen); err != nil {
		return fmt.Errorf("set the CPU affinity: %w", err)
	}
	return errors.Join(start(), unix.SchedSetaffinity(0, &allowed))
}
