package chaos

import (
	"context"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// writePause is the interval between a ledger's writes.
const writePause = 100 * time.Millisecond

// ledger writes small records sequentially and remembers the acknowledged ones, which the cluster must never lose.
type ledger struct {
	api          *client.Client
	done         chan struct{}
	acknowledged []string // IDs of the acknowledged records; read only after done is closed
}

func startLedger(ctx context.Context, api *client.Client) *ledger {
	l := &ledger{api: api, done: make(chan struct{})}
	go l.write(ctx)
	return l
}

func (l *ledger) write(ctx context.Context) {
	defer close(l.done)
	tick := time.NewTicker(writePause)
	defer tick.Stop()
	for ctx.Err() == nil {
		q := wire.SilenceRequest{Rule: "none", ForMS: time.Hour.Milliseconds(), Reason: "chaos"}
		if r, err := l.api.Silence(ctx, q); err == nil {
			l.acknowledged = append(l.acknowledged, r.ID)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// missing waits for the ledger to stop, and returns the acknowledged writes that the cluster no longer has.
func (l *ledger) missing(ctx context.Context) (lost []string, err error) {
	<-l.done
	there := map[string]bool{}
	err = poll.Every(pollInterval).Retry(ctx, func() error {
		all, err := l.api.Silences(ctx)
		for _, s := range all {
			there[s.ID] = true
		}
		return err
	})
	for _, id := range l.acknowledged {
		if !there[id] {
			lost = append(lost, id)
		}
	}
	return lost, err
}
