package attempts

import (
	"context"
	"time"

	"cohort/coordinator/wire"
)

// When the log's tail is sealed, and into segments of which size.
const (
	sealInterval  = time.Second // interval between checks
	maxTailLength = 10_000      // attempts in the tail, above which it is sealed
	maxTailAge    = time.Hour   // of the oldest attempt in the tail, from which on it is sealed
	segmentLength = 4096        // attempts per segment; applying its command takes some tens of milliseconds
)

// sealRegularly seals the tail whenever it is due, until ctx ends.
func (l *Log) sealRegularly(ctx context.Context) {
	ticker := time.NewTicker(sealInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			l.sealDue(ctx)
		}
	}
}

// sealDue brings the index up to date, so that a follower can lead at once. On the leader, it then seals the tail if that is
// long or old enough.
func (l *Log) sealDue(ctx context.Context) {
	if err := l.updateIndex(ctx, l.State.Read()); err != nil && ctx.Err() == nil {
		l.Logger.Debug("the index of attempts is behind", "error", err)
	}
	leading, leads := l.Serving() //nolint:contextcheck // ctx is cancelled below when the leadership ends
	if !leads {
		return
	}
	now := l.State.Read().AttemptLog()
	old := now.Oldest != 0 && l.Now().Sub(time.UnixMilli(now.Oldest)).Abs() >= maxTailAge // a clock may have been ahead
	if now.Last-now.Sealed <= maxTailLength && !old {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(leading, cancel)() //nolint:contextcheck // as above
	if err := l.Seal(ctx); err != nil && ctx.Err() == nil {
		l.Logger.Warn("the attempt log could not be sealed", "error", err)
	}
}

// Seal puts all attempts that are in the log now into segments. For each segment it first stores
// the blob, then adds the attempts to the index, and only then commits the command that removes
// them from the state. So they can be found at any time.
func (l *Log) Seal(ctx context.Context) error {
	if err := l.lockSealing(ctx); err != nil {
		return err
	}
	defer l.sealing.Unlock()
	for last := l.State.Read().AttemptLog().Last; ; {
		v := l.State.Read()
		if v.AttemptLog().Sealed >= last {
			return nil
		}
		if err := l.updateIndex(ctx, v); err != nil {
			return err
		}
		tail := v.AttemptTail(segmentLength)
		s, err := WriteSegment(ctx, l.Blobs, tail)
		if err != nil {
			return err
		}
		if err := l.addToIndex(l.index, tail); err != nil {
			return err
		}
		if _, err := l.commit(ctx, wire.CmdSealAttempts, wire.SealAttempts{Segment: s}); err != nil {
			return err
		}
	}
}
