package attempts

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

const (
	// defaultMaxIndexLag is the number of attempts that can be added to an index in about a second.
	defaultMaxIndexLag = 50_000
	// batchLength is the number of attempts that are read from segments before they are added to an index. A larger batch rewrites
	// each page less often, and takes more memory.
	batchLength = 1 << 18
)

// IndexLag returns the number of sealed attempts that this coordinator's index lacks.
func (l *Log) IndexLag() uint64 {
	sealed := l.State.Read().AttemptLog().Sealed
	through, _ := l.index.through() // if the index is unreadable, through is 0, and all sealed attempts count as missing
	return sealed - min(through, sealed)
}

// CheckIndex returns an error with wire.CodeNoLeader while the index lags behind the log by more than MaxIndexLag. The
// message says how far indexing has progressed. RebuildIndex does not cause this error, because the old index keeps
// serving meanwhile.
func (l *Log) CheckIndex() error {
	lag := l.IndexLag()
	if lag <= l.MaxIndexLag {
		return nil
	}
	sealed := max(lag, l.State.Read().AttemptLog().Sealed) // keeps sealed positive and at least lag if the state has changed
	cause := ""
	if lastErr := l.updateError.Load(); lastErr != nil && *lastErr != nil {
		cause = fmt.Sprintf(" (last error: %v)", *lastErr)
	}
	indexed := sealed - lag
	percent := 100 * indexed / sealed
	return apiError(wire.CodeNoLeader,
		"the coordinator is rebuilding its attempt index: %d of %d attempts (%d%%) are indexed%s; retry later",
		indexed, sealed, percent, cause)
}

// updateForRequest is like updateIndex, but fails at once if the index lags by more than MaxIndexLag, so that a request
// does not wait for a long rebuild.
func (l *Log) updateForRequest(ctx context.Context, v *state.View) error {
	if err := l.CheckIndex(); err != nil {
		return err
	}
	return l.updateIndex(ctx, v)
}

// updateIndex adds the sealed segments of v that the index lacks. On the leader, only segments from earlier leaders can
// be missing, because Seal indexes a segment before it commits it. It first clears the index if mustClear says so.
func (l *Log) updateIndex(ctx context.Context, v *state.View) error {
	through, err := l.index.through()
	if err != nil {
		return err
	}
	if indexFits(through, v) && !l.mustClear(through, v) {
		return nil
	}
	if !l.CaughtUp() { // a state that has not caught up can be behind the index; do not clear the index because of that
		return apiError(wire.CodeNoLeader, "the coordinator is starting: it has not caught up with the Raft log yet")
	}

	l.indexing.Lock()
	defer l.indexing.Unlock()
	through, err = l.index.through() // another goroutine may have updated the index meanwhile
	if err != nil {
		return err
	}
	v = l.State.Read() // reread the state, because the segments of an older view may contain students who have since been erased
	if l.mustClear(through, v) {
		if err := l.clearIndex(v); err != nil {
			return fmt.Errorf("clear the index of attempts: %w", err)
		}
	}
	l.updateError.Store(nil)
	err = l.addSegments(ctx, l.index, v)
	l.updateError.Store(&err)
	return err
}

// indexFits reports whether an index whose last Seq is through has all sealed attempts of v, and no attempt that v
// lacks.
func indexFits(through uint64, v *state.View) bool {
	status := v.AttemptLog()
	return status.Sealed <= through && through <= status.Last
}

// mustClear reports whether the index belongs to another log, or is empty and has the wrong format. An index belongs to
// another log if it is ahead of the log, or if it masks student IDs with another cluster's audit key.
func (l *Log) mustClear(through uint64, v *state.View) bool {
	format := l.index.format()
	if through > v.AttemptLog().Last {
		return true
	}
	hasOtherAuditKey := format != nil && !bytes.Equal(format, v.AuditKey())
	if hasOtherAuditKey {
		return true
	}
	isEmpty := through == 0
	return isEmpty && !bytes.Equal(format, l.formatFor(v))
}

// clearIndex replaces the index by an empty one.
func (l *Log) clearIndex(v *state.View) error {
	empty, err := l.index.begin(l.formatFor(v), emptySuffix)
	if err != nil {
		return err
	}
	lost := v.AttemptLog().Lost
	if err := empty.setLostCount(lost); err != nil {
		return errors.Join(err, empty.close())
	}
	if err := l.index.swap(empty); err != nil {
		return errors.Join(err, empty.close())
	}
	l.lost.Store(lost)
	return empty.close()
}

// addSegments adds the sealed segments of v that an index lacks. If a segment is unreadable, it adds the preceding
// segments and returns the error.
func (l *Log) addSegments(ctx context.Context, to index, v *state.View) error {
	through, err := to.through()
	if err != nil {
		return err
	}
	segments := v.AttemptSegments(through)
	sealed := v.AttemptLog().Sealed
	if len(segments) == 0 {
		return nil
	}

	lag := sealed - through
	logsProgress := lag > l.MaxIndexLag
	batch := make([]wire.Attempt, 0, min(lag, batchLength)+segmentLength)
	for k, s := range segments {
		segmentStart := len(batch)
		err := ReadSegment(ctx, l.Blobs, s, func(a wire.Attempt) error {
			batch = append(batch, a)
			return nil
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			addErr := l.addToIndex(to, batch[:segmentStart])
			return errors.Join(err, addErr)
		}

		isLast := k == len(segments)-1
		if len(batch) < batchLength && !isLast {
			continue
		}
		if err := l.addToIndex(to, batch); err != nil {
			return err
		}
		batch = batch[:0]
		if logsProgress {
			l.Logger.Info("building the index of attempts", "indexed", s.Last, "sealed", sealed)
		}
	}
	return nil
}
