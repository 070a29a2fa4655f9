package attempts

import (
	"context"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// These constants determine when the log's tail is sealed, and the size of the segments.
const (
	sealInterval  = time.Second // interval between checks
	maxTailLength = 10_000      // the tail is sealed when it has more attempts than this
	maxTailAge    = time.Hour   // the tail is sealed when its oldest attempt reaches this age
	segmentLength = 4096        // attempts per segment; applying its command takes some tens of milliseconds
)

// sealRegularly seals the tail whenever it is due, until ctx ends.
func (l *Log) sealRegularly(ctx context.Context) {
	for range sleep.Ticks(ctx, sealInterval) {
		l.sealIfDue(ctx)
	}
}

// sealIfDue updates the index, so that a follower is ready to become the leader. On the leader, it then seals the tail if
// the tail is long or old enough.
func (l *Log) sealIfDue(ctx context.Context) {
	if err := l.updateIndex(ctx, l.State.Read()); err != nil && ctx.Err() == nil {
		l.Logger.Debug("the index of attempts is behind", "error", err)
	}
	leaderCtx, isLeader := l.Serving() //nolint:contextcheck // ctx is cancelled below when the leadership ends
	if !isLeader {
		return
	}
	status := l.State.Read().AttemptLog()
	isLong := status.Last-status.Sealed > maxTailLength
	// The age is an absolute value, because the time is in the future if a leader's clock was ahead.
	isOld := status.Oldest != 0 && l.Now().Sub(time.UnixMilli(status.Oldest)).Abs() >= maxTailAge
	if !isLong && !isOld {
		return
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(leaderCtx, cancel) //nolint:contextcheck // leaderCtx only cancels ctx
	defer stop()
	if err := l.Seal(ctx); err != nil && ctx.Err() == nil {
		l.Logger.Warn("the attempt log could not be sealed", "error", err)
	}
}

// Seal moves all attempts that are currently in the tail into segments. For each segment, it stores the blob, adds the
// attempts to the index, and only then commits the command that removes them from the state. The attempts can therefore
// be found at all times.
func (l *Log) Seal(ctx context.Context) error {
	if err := l.lockSealing(ctx); err != nil {
		return err
	}
	defer l.sealing.Unlock()

	last := l.State.Read().AttemptLog().Last
	for {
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
