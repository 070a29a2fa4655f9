package lake

import (
	"context"

	"cohort/dataplane"
)

// ScanAnswers calls visit with each answer of the dataset, student by student and in canonical order. As in
// MergedAnswers, an answer consists of its first event and its distinct skills. Both are valid until visit returns.
func (m *Manifest) ScanAnswers(ctx context.Context, b Blobs, visit func(first *dataplane.Event, skills []string) error) error {
	for k := range m.Parts {
		s := answerScanner{visit: visit} // a reused buffer's old strings would keep the pages of earlier parts in memory
		if err := m.readPart(ctx, b, k, s.addBatch); err != nil {
			return err
		}
		if err := s.endStudent(); err != nil {
			return err
		}
	}
	return nil
}

// answerScanner merges the events of one student at a time.
type answerScanner struct {
	merger
	visit  func(*dataplane.Event, []string) error
	events []dataplane.Event // the current student's events, unless visitSeparate took them
}

// addBatch visits the answers of a batch. Its last student may have more events in the next batch.
func (s *answerScanner) addBatch(b *eventBatch) (err error) {
	for from, to := 0, 0; from < b.rows && err == nil; from = to {
		to = b.studentEnd(from)
		if len(s.events) > 0 && s.events[0].Student != b.student.text(from) {
			if err := s.endStudent(); err != nil {
				return err
			}
		}
		isWholeHistory := len(s.events) == 0 && to < b.rows
		if isWholeHistory && b.areSeparate(from, to) {
			err = s.visitSeparate(b, from, to)
			continue
		}
		s.events = b.appendEvents(s.events, from, to)
	}
	return err
}

// visitSeparate is the fast path for the rows [from, to) of a batch, each of which must be an answer.
func (s *answerScanner) visitSeparate(b *eventBatch, from, to int) error {
	var e dataplane.Event
	skills := make([]string, 1)
	for row := from; row < to; row++ {
		b.read(row, &e)
		skills[0] = e.Skill
		if err := s.visit(&e, skills); err != nil {
			return err
		}
	}
	return nil
}

// endStudent visits the answers of s.events, if there are any.
func (s *answerScanner) endStudent() error {
	for _, a := range s.merge(s.events) {
		if err := s.visit(a.first, a.skills); err != nil {
			return err
		}
	}
	s.events = s.events[:0]
	return nil
}
