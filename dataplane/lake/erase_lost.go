package lake

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/parquet/file"

	"cohort/dataplane"
)

// searchSources looks for erased students in s.Sources, the parts of the feature set's dataset. It does nothing unless
// the dataset's manifest is permanently lost. In that case the feature set keeps the parts alive, and is the only way
// to find them.
func (e *Eraser) searchSources(ctx context.Context, s *FeatureSet) error {
	if _, err := ReadManifest(ctx, e.blobs, s.Dataset); !errors.Is(err, ErrWrittenOff) {
		return nil // the normal case: Eraser.Dataset searches the parts, or reports the error
	}
	for _, hash := range s.Sources {
		_, err := e.containsErased(hash, s.Mask, func(visit func(string)) error { return visitStudents(ctx, e.blobs, hash, visit) })
		if err != nil && !errors.Is(err, ErrNotFound) {
			return fmt.Errorf("part %s of dataset %s: %w", hash, s.Dataset, err)
		}
	}
	return nil
}

// visitStudents calls visit with the student of each event in a dataset part. It takes the number of events from the
// file, so it needs no manifest.
func visitStudents(ctx context.Context, b Blobs, hash string, visit func(student string)) error {
	data, err := Read(ctx, b, hash)
	if err != nil {
		return err
	}
	f, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("%w: Parquet: %w", ErrCorrupt, err)
	}
	return eachBatch(data, f.NumRows(), eachEvent(func(v *dataplane.Event) error { visit(v.Student); return nil }))
}
