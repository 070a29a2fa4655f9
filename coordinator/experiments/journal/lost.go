package journal

import (
	"context"
	"errors"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// CheckNotWaiting returns an error if the blob with a segment's records has been declared permanently lost and has not
// been restored. It fails even if the leader still has the records in memory, because the leader could not erase
// students from the segments.
func CheckNotWaiting(v *state.View) error {
	if hash := v.AwaitedSegment(); hash != "" {
		return service.Conflict("the MLflow journal is unavailable because its blob %s was written off as permanently lost: "+
			"an admin must restore that blob with \"cohort operator verify --from BACKUP\"", hash)
	}
	return nil
}

// readSeriesBlob returns a segment's series blob, or nil if the blob was written off as lost. The journal can safely
// continue without it, because losing series data cannot bring back an old record.
func (x *index) readSeriesBlob(ctx context.Context, s wire.JournalSegment) ([]byte, error) {
	blob, err := lake.Read(ctx, x.Blobs, s.Series)
	if (errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrCorrupt)) && x.State.Read().IsWrittenOff(s.Series) {
		return nil, nil
	}
	return blob, err
}

// rewriteLostLists recreates each segment's list of referenced blobs if that list has been declared lost. The list can
// be derived from the segment's records, and garbage collection needs it. The caller must hold x.sealing.
func (x *index) rewriteLostLists(ctx context.Context) error {
	v := x.State.Read()
	for _, s := range x.segments {
		if !v.IsWrittenOff(s.Named) {
			continue
		}
		rows, err := readRows(ctx, x.Blobs, s.JournalSegment)
		if err != nil {
			return err
		}
		if _, err := lake.Write(ctx, x.Blobs, encodeList(rows)); err != nil {
			return wrapSegmentError(s.JournalSegment, err)
		}
	}
	return nil
}
