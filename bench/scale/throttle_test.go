package scale

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"cohort/bench/chaos"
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
	slots [throttleSlots]func(syscall.Signal) // signals the slot's process; nil if the slot is free
}

// Add throttles a node until remove is called. A slot must be free.
func (t *Throttle) Add(c *chaos.Cluster, node string) (remove func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	slot := slices.IndexFunc(t.slots[:], func(signal func(syscall.Signal)) bool { return signal == nil })
	t.slots[slot] = func(s syscall.Signal) { _ = c.Signal(node, s) } // if the node has ended, its job fails
	t.slots[slot](syscall.SIGSTOP)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.slots[slot] = nil
	}
}

// Run passes the core from slot to slot until ctx is done.
func (t *Throttle) Run(ctx context.Context) {
	length := unix.NsecToTimespec(slotLength.Nanoseconds())
	for slot := 0; ctx.Err() == nil; slot = (slot + 1) % throttleSlots {
		t.signal(slot, syscall.SIGCONT)
		for rest := length; errors.Is(unix.Nanosleep(&rest, &rest), unix.EINTR); { //nolint:revive // Go's timers are too coarse
		}
		t.signal(slot, syscall.SIGSTOP)
	}
}

func (t *Throttle) signal(slot int, s syscall.Signal) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if signal := t.slots[slot]; signal != nil {
		signal(s)
	}
}

// onCores calls start, and confines the processes that it starts to n cores. first is an index into the cores that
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
