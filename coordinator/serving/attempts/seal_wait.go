package attempts

import (
	"context"
	"time"

	"cohort/dataplane/support/sleep"
)

// sealPoll is how often AwaitSeal looks whether a seal has ended.
const sealPoll = 20 * time.Millisecond

// AwaitSeal waits until a call of Seal that is in progress has returned, or ctx ends.
func (l *Log) AwaitSeal(ctx context.Context) error {
	for !l.sealing.TryLock() {
		if !sleep.For(ctx, sealPoll) {
			return ctx.Err()
		}
	}
	l.sealing.Unlock()
	return nil
}
