package evaluate

import (
	"context"
	"encoding/binary"
	"hash/fnv"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// IDs that were masked with different keys cannot be matched, so students are recognized by their answers. A student's
// signature is the hash of the student's last events in the earlier dataset. It is still found after events have been
// appended, or the oldest events dropped.

// signatureEvents is the number of events in a signature. Students with fewer events have shorter signatures.
const signatureEvents = 8

// unseenByAnswers returns the test students who were certainly not in the production model's training data. It is used
// if the two datasets masked their student ids with different keys. A student qualifies if wasHeldOut recognizes the
// student's events, or if all of them are newer than the production model's dataset.
func (c *comparison) unseenByAnswers(ctx context.Context, d *trainingData) (map[string]bool, error) {
	learned := map[uint64]bool{} // learned maps each signature to whether the model was trained on that student
	latest := int64(0)
	err := eachStudent(ctx, c.env.Blobs, d.dataset, func(student string, events []uint64, _, last int64) {
		signature := hashEvents(events[max(len(events)-signatureEvents, 0):])
		learned[signature] = learned[signature] || d.wasTrainedOn(student)
		latest = max(latest, last)
	})
	if err != nil {
		return nil, err
	}
	tested := map[string]bool{}
	unseen := map[string]bool{}
	for student := range c.data.Tested.Students() {
		tested[student] = true
	}
	err = eachStudent(ctx, c.env.Blobs, c.data.Set.Dataset, func(student string, events []uint64, first, _ int64) {
		if tested[student] && ((value.IsPlausibleDate(latest) && first > latest) || wasHeldOut(events, learned)) {
			unseen[student] = true
		}
	})
	return unseen, err
}

// wasHeldOut reports whether a student was one of the production model's test students. That is the case if events
// contains a known signature, and none that belongs to a student whom the model was trained on.
func wasHeldOut(events []uint64, learned map[uint64]bool) (found bool) {
	for end := 1; end <= len(events); end++ {
		for from := max(end-signatureEvents, 0); from < end; from++ {
			isLearned, ok := learned[hashEvents(events[from:end])]
			if isLearned {
				return false
			}
			found = found || ok
		}
	}
	return found
}

// eachStudent calls visit for each student of a dataset, with a hash of each event and the times of the first and last
// events. visit must not retain events.
func eachStudent(
	ctx context.Context, b lake.Blobs, dataset string, visit func(student string, events []uint64, first, last int64),
) error {
	var (
		student     string
		events      []uint64
		first, last int64
		tied        int // index of the first event whose time equals last
	)
	// The order of events with the same time may depend on the masked id, so they are sorted by their hashes.
	endTime := func() {
		slices.Sort(events[tied:])
		tied = len(events)
	}
	endStudent := func() {
		endTime()
		if len(events) > 0 {
			visit(student, events, first, last)
		}
	}
	err := lake.ReadEvents(ctx, b, dataset, func(e dataplane.Event) error {
		if e.Student != student {
			endStudent()
			student = e.Student
			events = events[:0]
			first = e.Time
			tied = 0
		} else if e.Time != last {
			endTime()
		}
		events = append(events, hashEvent(&e))
		last = e.Time
		return nil
	})
	if err == nil {
		endStudent()
	}
	return err
}

func hashEvent(e *dataplane.Event) uint64 {
	text := binary.AppendVarint(make([]byte, 0, 64), e.Time)
	text = append(append(append(text, e.Item...), 0), e.Skill...)
	if e.Correct {
		text = append(text, 1)
	}
	return hashBytes(text)
}

func hashEvents(events []uint64) uint64 {
	text := make([]byte, 0, 8*signatureEvents)
	for _, e := range events {
		text = binary.LittleEndian.AppendUint64(text, e)
	}
	return hashBytes(text)
}

func hashBytes(text []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(text) // never fails
	return h.Sum64()
}
