package history

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/textblock"
)

// queue holds the students who are waiting for a scan of a dataset part. Only one scan runs at a time, and it serves
// all students who are waiting for that part. A burst of new students therefore scans each part only once.
type queue struct {
	semaphore chan struct{} // held during a scan

	mu      sync.Mutex // guards waiting
	waiting map[partKey]map[string]studentKey
}

// partKey identifies a part of a dataset.
type partKey struct {
	readingKey
	part int
}

func newQueue() queue {
	return queue{semaphore: make(chan struct{}, 1), waiting: map[partKey]map[string]studentKey{}}
}

// add queues a student for a part. masked is the student's ID in the dataset.
func (q *queue) add(part partKey, masked string, student studentKey) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting[part] == nil {
		q.waiting[part] = map[string]studentKey{}
	}
	q.waiting[part][masked] = student
}

// take removes and returns the students who are waiting for a part, by masked ID.
func (q *queue) take(part partKey) map[string]studentKey {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := q.waiting[part]
	delete(q.waiting, part)
	return all
}

// read reads a student's answers from the index of the student's part. If the part has no index, read
// scans the part. One scan reads and caches the answers of all students who are waiting for that part.
func (s *Store) read(ctx context.Context, d *dataset, student studentKey) (*Past, error) {
	masked := d.mask(student.student)
	number := dataplane.StudentShard(masked, dataplane.Parts)
	if events, ok := s.findInIndex(d, number, masked); ok {
		return newPast(events, d.multiSkill, d.zone), nil
	}

	// Join the queue, and wait until no other scan is running.
	part := partKey{readingKey: d.readingKey(), part: number}
	s.queue.add(part, masked, student)
	select {
	case s.queue.semaphore <- struct{}{}:
		defer func() { <-s.queue.semaphore }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if p := s.students.Get(student); p != nil {
		return p, nil // the previous scan included this student
	}

	waiting := s.queue.take(part)
	if waiting == nil { // the previous scan took this student from the queue, but failed
		waiting = map[string]studentKey{}
	}
	waiting[masked] = student
	pasts, err := readStudents(ctx, s.Blobs, d, slices.Sorted(maps.Keys(waiting)))
	if err != nil {
		return nil, fmt.Errorf("training data %s: %w", d.id, err)
	}
	for id, key := range waiting {
		s.students.Put(key, pasts[id])
	}
	return pasts[masked], nil
}

// readStudents returns the answers of several students, by masked ID. The IDs must be sorted and belong to the same
// part.
func readStudents(ctx context.Context, b lake.Blobs, d *dataset, masked []string) (map[string]*Past, error) {
	events := map[string][]dataplane.Event{}
	var texts textblock.Allocator
	err := d.parts.ReadStudents(ctx, b, masked, func(e dataplane.Event) error {
		// The strings would otherwise keep a whole batch of events in memory.
		for _, text := range [...]*string{&e.Student, &e.ID, &e.Item, &e.Skill, &e.Together, &e.Groups} {
			*text = texts.Clone(*text)
		}
		events[e.Student] = append(events[e.Student], e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := map[string]*Past{}
	for _, id := range masked {
		found[id] = newPast(events[id], d.multiSkill, d.zone)
	}
	return found, nil
}
