package notify

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// The backoff after a failed delivery starts at firstPause, and doubles up to lastPause.
const (
	firstPause = time.Second
	lastPause  = 5 * time.Minute
)

// backoff is the pause after consecutive failures. The zero value has ended.
type backoff struct {
	pause time.Duration
	until time.Time
}

// extended returns the backoff after one more failure. It lasts at least as long as the receiver requested.
func (b backoff) extended(requested time.Duration) backoff {
	pause := min(max(2*b.pause, firstPause), lastPause)
	return backoff{pause: pause, until: time.Now().Add(max(pause, requested))}
}

func (b backoff) hasEnded() bool { return !time.Now().Before(b.until) }

// noticeKey identifies the notices about one incident to one alert.Destination.
type noticeKey struct{ incident, destination string }

// keyOf returns the key of a notice from alert.Due, which has at most one recipient.
func keyOf(n alert.Notice) noticeKey {
	return noticeKey{n.Alert.ID, alert.Destination(n.Receiver, cmp.Or(n.Recipients...))}
}

// queue holds the notices for one receiver.
type queue struct {
	to   Named
	log  *slog.Logger
	wake chan struct{}

	mu      sync.Mutex // guards the fields below
	due     []alert.Notice
	outage  backoff                            // delays all notices
	retries map[noticeKey]backoff              // delays the deferred notices
	settled map[noticeKey]wire.DeliveredNotice // see Notifier.Settled
	results map[string]wire.ReceiverError      // by recipient; see Notifier.TakeErrors
}

func newQueue(to Named, log *slog.Logger) *queue {
	return &queue{
		to: to, log: log.With("receiver", to.Name), wake: make(chan struct{}, 1),
		retries: map[noticeKey]backoff{}, settled: map[noticeKey]wire.DeliveredNotice{}, results: map[string]wire.ReceiverError{},
	}
}

// sync replaces the queued notices with this receiver's notices in due, and wakes the run goroutine.
func (b *queue) sync(due []alert.Notice) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.due = b.due[:0]
	queued := map[noticeKey]bool{}
	for _, n := range due {
		switch {
		case n.Receiver != b.to.Name:
		case n.Held:
			b.settle(keyOf(n), n.At, false)
		default:
			b.due = append(b.due, n)
			queued[keyOf(n)] = true
		}
	}
	maps.DeleteFunc(b.retries, func(key noticeKey, _ backoff) bool { return !queued[key] })
	slices.SortStableFunc(b.due, func(x, y alert.Notice) int { return cmp.Compare(x.Alert.Since, y.Alert.Since) })
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// run sends notices until ctx ends. It needs no timer to notice the end of a backoff, because the leader calls sync every
// second.
func (b *queue) run(ctx context.Context) {
	for ctx.Err() == nil {
		if n, ok := b.next(); ok {
			b.deliver(ctx, n)
			continue
		}
		select {
		case <-ctx.Done():
		case <-b.wake:
		}
	}
}

// next returns the notice of the oldest incident that is ready, addressed to all recipients that are ready for it.
func (b *queue) next() (alert.Notice, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first := slices.IndexFunc(b.due, b.isReady)
	if first < 0 || !b.outage.hasEnded() {
		return alert.Notice{}, false
	}
	merged := b.due[first]
	for _, n := range b.due[first+1:] {
		if n.Alert.ID == merged.Alert.ID && n.Kind == merged.Kind && b.isReady(n) {
			merged.Recipients = slices.Concat(merged.Recipients, n.Recipients)
		}
	}
	return merged, true
}

// isReady reports whether a notice can be sent. A notice is outdated if it was computed before the latest notice for its
// incident was settled.
func (b *queue) isReady(n alert.Notice) bool {
	key := keyOf(n)
	latest := max(b.settled[key].At, b.settled[noticeKey{n.Alert.ID, n.Receiver}].At)
	return latest <= n.After && b.retries[key].hasEnded()
}

// deliver tries once to send a notice, and records the result.
func (b *queue) deliver(ctx context.Context, n alert.Notice) {
	call, cancel := context.WithTimeout(ctx, cmp.Or(b.to.Timeout, DefaultTimeout))
	defer cancel()
	err := b.to.Send(call, n)
	if ctx.Err() != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	failed, isPartial := errors.AsType[recipientsError](err)
	if err != nil && !isPartial {
		b.recordFailure(n, classifyError(err))
		return
	}
	b.outage = backoff{}
	b.clearError("")
	for _, recipient := range n.Recipients {
		switch err := failed[recipient]; {
		case err == nil:
			b.clearError(recipient)
		case !errors.Is(err, errNotTried):
			b.reportError(n, recipient, classifyError(err))
			b.deferOrDrop(n, recipient, classifyError(err))
		}
	}
	for _, recipient := range b.recipientsOf(n, isPartial) {
		if failed[recipient] == nil {
			b.settle(noticeKey{n.Alert.ID, alert.Destination(n.Receiver, recipient)}, n.At, false)
			b.log.Info("notification delivered", "alert", n.Alert.ID, "kind", string(n.Kind), "recipient", recipient)
		}
	}
}

// recipientsOf returns the recipients under which the result of a notice is recorded. A result that all recipients share
// is recorded once, under the empty recipient.
func (b *queue) recipientsOf(n alert.Notice, resultsDiffer bool) []string {
	if len(n.Recipients) == 0 || (!resultsDiffer && len(n.Recipients) == len(b.to.Recipients)) {
		return []string{""}
	}
	return n.Recipients
}

// recordFailure records an attempt that failed for all recipients of a notice.
func (b *queue) recordFailure(n alert.Notice, failure *sendError) {
	b.reportError(n, "", failure)
	if failure.kind == outage {
		b.outage = b.outage.extended(failure.retryAfter)
		return
	}
	b.outage = backoff{}
	for _, recipient := range b.recipientsOf(n, true) {
		b.deferOrDrop(n, recipient, failure)
	}
}

// deferOrDrop schedules the retry of a failed notice, unless it was refused permanently.
func (b *queue) deferOrDrop(n alert.Notice, recipient string, failure *sendError) {
	key := noticeKey{n.Alert.ID, alert.Destination(n.Receiver, recipient)}
	if failure.kind == refused {
		b.settle(key, n.At, true)
		return
	}
	b.retries[key] = b.retries[key].extended(0)
}

// settle records that a notice needs no further attempt.
func (b *queue) settle(key noticeKey, at int64, isRefused bool) {
	if at > b.settled[key].At {
		b.settled[key] = wire.DeliveredNotice{ID: key.incident, Receiver: key.destination, At: at, Refused: isRefused}
	}
}

func (b *queue) clearError(recipient string) {
	b.results[recipient] = wire.ReceiverError{Receiver: b.to.Name, Recipient: recipient}
}

// reportError logs a failure, and makes it the last error of a recipient.
func (b *queue) reportError(n alert.Notice, recipient string, failure *sendError) {
	result := wire.ReceiverError{Receiver: b.to.Name, Recipient: recipient, Error: value.OneLine(sanitizeText(failure.text)), At: time.Now().UnixMilli()}
	if failure.retryAfter > 0 {
		result.RetryAt = result.At + failure.retryAfter.Milliseconds()
	}
	b.results[recipient] = result
	b.log.Warn("a notification was not delivered", "alert", n.Alert.ID, "error", result.Error, "will_retry", failure.kind != refused)
}
