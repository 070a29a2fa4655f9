package worker

import (
	"context"
	"sync"
	"time"

	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/wire"
)

// lease is the worker's view of a task's lease. The worker measures it on the monotonic clock from the moment it sent
// the renewal, so the lease expires on the worker before it expires on the coordinator. A task may have effects outside
// this worker only while its lease is live.
type lease struct {
	mu      sync.Mutex
	until   time.Time
	changed chan struct{} // closed and replaced at each renewal
}

func newLease() *lease { return &lease{changed: make(chan struct{})} }

// extend sets the expiry time to until, unless the lease already expires later. It wakes all waiters.
func (l *lease) extend(until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until.After(l.until) {
		l.until = until
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// live reports whether the lease is live, and returns a channel that is closed at the next renewal.
func (l *lease) live() (bool, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.until), l.changed
}

// await blocks until the lease is live. If ctx ends first, as it does when the assignment is lost, await returns ctx's
// cause.
func (l *lease) await(ctx context.Context) error {
	for {
		live, changed := l.live()
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if live {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// callUntilAnswered retries a call to the coordinator until it succeeds or returns a final error (see isFinal). If l is
// not nil, each attempt first waits for the lease to be live. If ctx ends first, callUntilAnswered returns its cause.
func callUntilAnswered(ctx context.Context, l *lease, call func(ctx context.Context) error) error {
	for b := (backoff{}); ; {
		if l != nil {
			if err := l.await(ctx); err != nil {
				return err
			}
		}
		once, cancel := context.WithTimeout(ctx, callWait)
		err := call(once)
		cancel()
		if err == nil || isFinal(err) {
			return err
		}
		if !b.wait(ctx) {
			return context.Cause(ctx)
		}
	}
}

// renewLeases renews the session and the tasks' leases three times per lease duration, and immediately when a task
// starts. It returns when the coordinator no longer knows the session, or when ctx ends.
func (n *Node) renewLeases(ctx context.Context, session string) {
	var b backoff
	for {
		n.markLoopIteration()
		gone, err := n.renewOnce(ctx, session)
		switch {
		case gone:
			n.log.Warn("the coordinator declared this worker lost: registering again", "session", session)
			return
		case err != nil:
			if !b.wait(ctx) {
				return
			}
			continue
		}
		b = backoff{}
		t := time.NewTimer(n.leaseDuration() / 3)
		select {
		case <-t.C:
		case <-n.renewNow:
		case <-ctx.Done():
		}
		t.Stop()
		if ctx.Err() != nil {
			return
		}
	}
}

func (n *Node) leaseDuration() time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leaseTerm
}

// renewOnce renews all leases with one call. It returns true if the coordinator no longer knows the session. It also
// stops the tasks that the coordinator has revoked, and applies any new erasure to the cache.
func (n *Node) renewOnce(ctx context.Context, session string) (gone bool, err error) {
	tasks := n.activeTasks()
	r := wire.RenewRequest{Session: session, GPUUse: n.gpuMeter.Use(), Erased: new(n.eraser.lastErasure())}
	if use, known := n.machine.Use(); known {
		use.Disk, use.DiskFree = machine.DiskOf(n.cfg.DataDir)
		r.Machine = (*wire.MachineUse)(&use)
	}
	for _, t := range tasks {
		r.Tasks = append(r.Tasks, t.token())
	}
	length := n.leaseDuration()
	call, cancel := context.WithTimeout(ctx, max(length/2, time.Second))
	defer cancel()
	sent := time.Now()
	reply, err := n.cfg.API.Renew(call, n.cfg.ID, r)
	if err != nil {
		return isUnknownSession(err), err
	}
	if reply.Gone {
		return true, nil
	}
	lost := map[wire.TokenOf]bool{}
	revoked := []*runningTask{}
	for _, t := range reply.Lost {
		lost[t] = true
	}
	for _, t := range tasks {
		if lost[t.token()] {
			t.revoke(errRevoked)
			revoked = append(revoked, t)
		} else {
			t.lease.extend(sent.Add(length))
		}
	}
	n.followMembership(reply)
	n.followErasure(ctx, reply.Erased, revoked)
	if n.mustRegisterAgain(reply.Level) {
		n.register(ctx, session)
	}
	return false, nil
}

// activeTasks returns the tasks that have not ended.
func (n *Node) activeTasks() []*runningTask {
	n.mu.Lock()
	defer n.mu.Unlock()
	var active []*runningTask
	for _, t := range n.tasks {
		if !t.ended() {
			active = append(active, t)
		}
	}
	return active
}

// renewSoon triggers an immediate lease renewal. A new task has no lease until its first renewal.
func (n *Node) renewSoon() {
	select {
	case n.renewNow <- struct{}{}:
	default:
	}
}
