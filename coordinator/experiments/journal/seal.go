package journal

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/dataplane/support/zstdframe"
)

// The tail is sealed, that is, written to a segment, when it reaches tailLength, tailBytes or tailAge.
const (
	tailLength = 4096 // number of entries
	tailBytes  = 4 << 20
	tailAge    = 10 * time.Minute // age of the first entry; checked at least once a minute

	retryPause = 5 * time.Second // pause after a failed seal or merge
)

// sealRegularly seals the tail whenever it is due, and merges segments, until ctx ends.
func (x *index) sealRegularly(ctx context.Context) {
	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	for ctx.Err() == nil {
		switch worked, err := x.sealOrMerge(ctx); {
		case err != nil && ctx.Err() == nil:
			x.Log.Warn("a journal could not be sealed or merged; retrying", "journal", x.name, "error", err)
			sleep.For(ctx, retryPause)
		case !worked:
			select {
			case <-x.appended:
			case <-ticker.C:
			case <-ctx.Done():
			}
		}
	}
}

// sealOrMerge writes one segment, if one is due.
func (x *index) sealOrMerge(ctx context.Context) (worked bool, err error) {
	x.sealing.Lock()
	defer x.sealing.Unlock()
	if err := x.rewriteLostLists(ctx); err != nil {
		return false, err
	}
	j := x.State.Read().Journal(x.name)
	x.mu.RLock()
	old := x.frozen != nil || (x.tail.last >= x.tail.first && x.Now().Sub(x.tail.began) >= tailAge)
	x.mu.RUnlock()
	if old || j.Last-j.Sealed >= tailLength || j.TailBytes >= tailBytes {
		before := x.revision
		err := x.sealTail(ctx) // does nothing if the machine has not applied the entries yet
		return x.revision > before, err
	}
	if k := findMergeable(x.segments); k >= 0 && CheckNotWaiting(x.State.Read()) == nil {
		return true, x.rewrite(ctx, k, k+2)
	}
	return false, nil
}

// sealTail writes the tail as a segment. If an earlier call failed, sealTail instead retries that call's changes, which
// are in x.frozen. Appends are not blocked in the meantime. The caller must hold x.sealing.
func (x *index) sealTail(ctx context.Context) error {
	x.mu.Lock()
	if x.frozen == nil && x.tail.last >= x.tail.first {
		x.frozen = x.tail
		x.tail = newChanges(x.tail.last)
	}
	frozen := x.frozen
	x.mu.Unlock()
	if frozen == nil {
		return nil
	}
	rows := make([]row, 0, len(frozen.byKey))
	for _, key := range slices.Sorted(maps.Keys(frozen.byKey)) {
		r, err := frozen.byKey[key].encode(key)
		if err != nil {
			return err
		}
		rows = append(rows, r)
	}
	s, err := x.commitSegment(ctx, frozen.first, frozen.last, rows)
	if err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.segments = append(slices.Clip(x.segments), s)
	x.frozen = nil
	return nil
}

func (c *change) encode(key string) (r row, err error) {
	if c.record == nil {
		return row{key: key, kind: isDeletion}, nil
	}
	r = row{key: key, kind: hasRecord}
	if r.record, r.blobs, err = c.record.Encode(); err != nil {
		return r, fmt.Errorf("encode a record: %w", err)
	}
	if len(c.series) > 0 {
		r.series = zstdframe.Compress(c.series)
	}
	return r, nil
}

// commitSegment stores a segment's blobs and then commits the segment to the state. If the command fails, it may still
// be applied, so the index is invalidated.
func (x *index) commitSegment(ctx context.Context, first, last uint64, rows []row) (*segment, error) {
	s, err := writeSegment(ctx, x.Blobs, first, last, rows)
	if err != nil {
		return nil, err
	}
	if !x.isValid() {
		return nil, errIndexInvalid
	}
	if _, err := x.Commit(ctx, wire.CmdSealJournal, wire.SealJournal{Journal: x.name, Revision: x.revision, Segment: s.JournalSegment}); err != nil {
		x.end()
		return nil, err
	}
	x.revision++
	return s, nil
}
