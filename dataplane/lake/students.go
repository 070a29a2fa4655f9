package lake

import (
	"context"
	"errors"
	"iter"

	"cohort/dataplane"
)

// PartReader reads one part of a dataset, a student at a time. It is not safe for concurrent use.
type PartReader struct {
	next func() ([]dataplane.Event, bool)
	stop func()

	err        error
	hasElapsed bool
}

// errStopped ends the reading of a part whose PartReader was closed.
var errStopped = errors.New("the reader was closed")

// OpenPart returns a reader for part k, which the caller must close. A nil Manifest has no events.
func (m *Manifest) OpenPart(ctx context.Context, b Blobs, k int) *PartReader {
	if m == nil {
		m = &Manifest{}
	}
	return newPartReader(ctx, func(visit batchVisitor) error { return m.readPart(ctx, b, k, visit) })
}

// OpenPartWithIDs is like OpenPart, but the reader returns no students if no event of the part has an ID.
func (m *Manifest) OpenPartWithIDs(ctx context.Context, b Blobs, k int) *PartReader {
	return newPartReader(ctx, func(visit batchVisitor) error { return m.readPartWithIDs(ctx, b, k, visit) })
}

type batchVisitor = func(*eventBatch) error

func newPartReader(ctx context.Context, read func(batchVisitor) error) *PartReader {
	r := &PartReader{}
	r.next, r.stop = iter.Pull(func(yield func([]dataplane.Event) bool) { r.err = r.readStudents(ctx, read, yield) })
	return r
}

func (r *PartReader) readStudents(ctx context.Context, read func(batchVisitor) error, yield func([]dataplane.Event) bool) error {
	var events []dataplane.Event // of the current student, who may have more events in the next batch
	err := read(func(batch *eventBatch) error {
		r.hasElapsed = batch.elapsed != nil
		for from, to := 0, 0; from < batch.rows; from = to {
			to = batch.studentEnd(from)
			if len(events) > 0 && events[0].Student != batch.student.text(from) {
				if !yield(events) {
					return errStopped
				}
				events = events[:0]
			}
			events = batch.appendEvents(events, from, to)
		}
		return ctx.Err()
	})
	if err == nil && len(events) > 0 {
		yield(events)
	}
	if errors.Is(err, errStopped) {
		return nil
	}
	return err
}

// Next returns the events of the next student, in canonical order. They are valid until the next call, and the caller may modify
// them. Next returns nil after the last student, and after an error.
func (r *PartReader) Next() []dataplane.Event {
	events, _ := r.next()
	return events
}

// Err returns the error that made Next return nil, if there was one.
func (r *PartReader) Err() error { return r.err }

// HasElapsed reports whether the part's file has a column of response times. It is false before the first call of Next.
func (r *PartReader) HasElapsed() bool { return r.hasElapsed }

// Close ends the reading.
func (r *PartReader) Close() { r.stop() }

// ReadPartStudents calls visit with the events of each student of part k, as PartReader.Next returns them.
func (m *Manifest) ReadPartStudents(ctx context.Context, b Blobs, k int, visit func([]dataplane.Event) error) error {
	r := m.OpenPart(ctx, b, k)
	defer r.Close()
	for events := r.Next(); events != nil; events = r.Next() {
		if err := visit(events); err != nil {
			return err
		}
	}
	return r.Err()
}

// PairStudents calls visit once for each student of the same part of two datasets, with the student's events in each. It returns the
// first error of a reader or of visit.
func PairStudents(a, b *PartReader, visit func(inA, inB []dataplane.Event) error) error {
	nextA := a.Next()
	nextB := b.Next()
	for (nextA != nil || nextB != nil) && a.err == nil && b.err == nil {
		inA, inB := nextA, nextB
		if inA != nil && inB != nil {
			switch {
			case inA[0].Student < inB[0].Student:
				inB = nil
			case inA[0].Student > inB[0].Student:
				inA = nil
			}
		}
		if err := visit(inA, inB); err != nil {
			return err
		}
		if inA != nil {
			nextA = a.Next()
		}
		if inB != nil {
			nextB = b.Next()
		}
	}
	if a.err != nil {
		return a.err
	}
	return b.err
}
