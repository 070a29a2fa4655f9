package notify

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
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
		b := newQueue(r, log)
		c.queues = append(c.queues, b)
		c.wg.Go(func() { panics.Restart(ctx, b.run) })
	}
	return c
}

// Wait blocks until all goroutines have ended.
func (c *Notifier) Wait() { c.wg.Wait() }

// Sync replaces the queued notices with due. A queued notice that is not in due is dropped.
func (c *Notifier) Sync(due []alert.Notice) {
	for _, b := range c.queues {
		b.sync(due)
	}
}

// Settled returns the notices that were delivered, silenced or permanently refused, and for which Stored has not been
// called yet. Their Receiver is an alert.Destination.
func (c *Notifier) Settled() []wire.DeliveredNotice {
	var all []wire.DeliveredNotice
	for _, b := range c.queues {
		b.mu.Lock()
		all = slices.AppendSeq(all, maps.Values(b.settled))
		b.mu.Unlock()
	}
	return all
}

// Stored removes a settled notice from memory once the state has recorded it.
func (c *Notifier) Stored(told wire.DeliveredNotice) {
	key := noticeKey{told.ID, told.Receiver}
	for _, b := range c.queues {
		b.mu.Lock()
		if b.settled[key].At <= told.At {
			delete(b.settled, key)
		}
		b.mu.Unlock()
	}
}

// TakeErrors returns the latest result of each receiver and recipient that was tried since the previous call. The Error of
// a success is empty.
func (c *Notifier) TakeErrors() []wire.ReceiverError {
	var all []wire.ReceiverError
	for _, b := range c.queues {
		b.mu.Lock()
		all = slices.AppendSeq(all, maps.Values(b.results))
		clear(b.results)
		b.mu.Unlock()
	}
	return all
}
