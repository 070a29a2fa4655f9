package lake

import (
	"context"

	"cohort/dataplane"
)

// EachStudentOf calls visit once for each student of two collections, with the student's events in each. The events are
// in canonical order, with the outcomes that WriteDataset would give them, and are valid until visit returns. Only one
// bucket of each collection is in memory at a time.
func EachStudentOf(ctx context.Context, a, b *Events, visit func(inA, inB []dataplane.Event) error) error {
	left := newStudentReader(a)
	if err := pairReaders(ctx, left, newStudentReader(b), visit); err != nil {
		return err
	}
	a.corrected = left.merger.Corrected
	return nil
}

func pairReaders(ctx context.Context, left, right *studentReader, visit func(inLeft, inRight []dataplane.Event) error) error {
	for n := range len(left.events.buckets) {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		if err := left.load(n); err != nil {
			return err
		}
		if err := right.load(n); err != nil {
			return err
		}
		for len(left.unread) > 0 || len(right.unread) > 0 {
			student := firstStudent(left.unread, right.unread)
			if err := visit(left.take(student), right.take(student)); err != nil {
				return err
			}
		}
	}
	return nil
}

// firstStudent returns the lowest masked ID in two sorted lists, of which at most one is empty.
func firstStudent(a, b []studentKeys) string {
	switch {
	case len(a) == 0:
		return b[0].student
	case len(b) == 0:
		return a[0].student
	}
	return min(a[0].student, b[0].student)
}

// studentReader reads the students of one bucket after another.
type studentReader struct {
	bucketSorter
	merger recordMerger
	unread []studentKeys
	taken  []dataplane.Event
}

func newStudentReader(e *Events) *studentReader {
	items, skills := e.names()
	return &studentReader{
		bucketSorter: bucketSorter{events: e, items: items, skills: skills, stamps: e.fileStamps()},
		merger:       recordMerger{Found: &Found{}, once: e.Once, unchanged: e.Uncorrected, files: e.stamped},
	}
}

func (r *studentReader) load(bucket int) error {
	err := r.loadBucket(bucket)
	r.unread = r.students
	return err
}

// take returns the events of the next student, or nil if that is not the given student.
func (r *studentReader) take(student string) []dataplane.Event {
	if len(r.unread) == 0 || r.unread[0].student != student {
		return nil
	}
	keys := r.unread[0].keys
	r.unread = r.unread[1:]
	sortByTime(keys)
	r.taken = r.taken[:0]
	rows := r.sorted(student, keys)
	if r.events.Revises {
		rows = r.merger.keepNewestRevisions(rows, !r.events.UnorderedSubmissions)
	}
	for _, row := range r.merger.merge(rows) {
		r.taken = append(r.taken, row.Event)
	}
	return r.taken
}

// Corrected returns Found.Corrected for a collection that EachStudentOf has read as its first collection.
func (e *Events) Corrected() int64 { return e.corrected }
