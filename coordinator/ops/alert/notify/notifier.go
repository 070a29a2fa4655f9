package notify

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
)

// The backoff after a failed delivery starts at firstPause, and doubles up to lastPause.
const (
	firstPause = time.Second
	lastPause  = 5 * time.Minute
)

// Notifier sends notices, using one goroutine per receiver. It is safe for concurrent use, and no method except Wait
// blocks on a receiver.
type Notifier struct {
	queues []*queue
	wg     sync.WaitGroup
}

// Start starts a notifier, which stops when ctx ends.
func Start(ctx context.Context, receivers []Named, log *slog.Logger) *Notifier {
	c := &Notifier{}
	for _, r := range receivers {
		b := &queue{to: r, log: log.With("receiver", r.Name), wake: make(chan struct{}, 1), delivered: map[string]int64{}}
		c.queues = append(c.queues, b)
		c.wg.Go(func() { panics.Restart(ctx, b.run) })
	}
	return c
}

// Wait blocks until all goroutines have ended.
func (c *Notifier) Wait() { c.wg.Wait() }

// Receivers returns the names of the receivers.
func (c *Notifier) Receivers() []string {
	names := make([]string, len(c.queues))
	for k, b := range c.queues {
		names[k] = b.to.Name
	}
	return names
}

// Sync replaces the queued notices with due. A queued notice that is not in due is dropped.
func (c *Notifier) Sync(due []alert.Notice) {
	for _, b := range c.queues {
		b.sync(due)
	}
}

// Delivered returns the notices that were delivered or silenced, and for which Stored has not been called yet. The
// result maps receiver → incident → time in Unix milliseconds.
func (c *Notifier) Delivered() map[string]map[string]int64 {
	all := map[string]map[string]int64{}
	for _, b := range c.queues {
		b.mu.Lock()
		all[b.to.Name] = maps.Clone(b.delivered)
		b.mu.Unlock()
	}
	return all
}

// Stored removes a delivered notice from memory once the state has recorded it.
func (c *Notifier) Stored(told wire.DeliveredNotice) {
	for _, b := range c.queues {
		if b.to.Name != told.Receiver {
			continue
		}
		b.mu.Lock()
		if b.delivered[told.ID] <= told.At {
			delete(b.delivered, told.ID)
		}
		b.mu.Unlock()
	}
}

// queue holds the notices for one receiver.
type queue struct {
	to   Named
	log  *slog.Logger
	wake chan struct{}

	mu        sync.Mutex // guards the fields below
	due       []alert.Notice
	delivered map[string]int64 // Notice.At of the last delivered notice, by incident ID
}

// sync replaces the queued notices with this receiver's notices in due, and wakes the run goroutine.
func (b *queue) sync(due []alert.Notice) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.due = b.due[:0]
	for _, n := range due {
		switch {
		case n.Receiver != b.to.Name:
		case n.Held:
			b.delivered[n.Alert.ID] = max(b.delivered[n.Alert.ID], n.At)
		default:
			b.due = append(b.due, n)
		}
	}
	slices.SortStableFunc(b.due, func(x, y alert.Notice) int { return cmp.Compare(x.Alert.Since, y.Alert.Since) })
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// next returns the queued notice of the oldest incident. It skips an outdated notice, which was computed before the
// latest delivery for its incident.
func (b *queue) next() (alert.Notice, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, n := range b.due {
		if b.delivered[n.Alert.ID] <= n.After {
			return n, true
		}
	}
	return alert.Notice{}, false
}

// run sends notices until ctx ends, and backs off after failed deliveries.
func (b *queue) run(ctx context.Context) {
	wait := time.Duration(0)
	for {
		n, ok := b.next()
		if !ok || wait > 0 {
			if !b.pause(ctx, wait) {
				return
			}
			n, ok = b.next()
			if !ok {
				wait = 0
				continue
			}
		}
		wait = b.deliver(ctx, n, wait)
		if ctx.Err() != nil {
			return
		}
	}
}

// pause sleeps for the given duration. If the duration is 0, it waits for the next call to sync instead. It returns
// false if ctx has ended.
func (b *queue) pause(ctx context.Context, wait time.Duration) bool {
	wake := b.wake
	var elapsed <-chan time.Time
	if wait > 0 {
		timer := time.NewTimer(wait)
		defer timer.Stop()
		wake = nil
		elapsed = timer.C
	}
	select {
	case <-ctx.Done():
		return false
	case <-wake:
	case <-elapsed:
	}
	return true
}

// deliver tries once to send a notice. It returns 0 on success, and otherwise the backoff before the next attempt.
// waited is the previous backoff.
func (b *queue) deliver(ctx context.Context, n alert.Notice, waited time.Duration) time.Duration {
	timeout := b.to.Timeout
	if timeout == 0 {
		timeout = DefaultTimeout
	}
	call, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if err := b.to.Send(call, n); err != nil {
		if ctx.Err() == nil {
			b.log.Warn("a notification was not delivered; retrying", "alert", n.Alert.ID, "error", err)
		}
		return min(max(2*waited, firstPause), lastPause)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.delivered[n.Alert.ID] = max(b.delivered[n.Alert.ID], n.At)
	b.log.Info("notification delivered", "alert", n.Alert.ID, "kind", string(n.Kind))
	return 0
}
