package lake

import (
	"context"

	"cohort/dataplane"
)

// Revised is the result of Events.Revise.
type Revised struct {
	// Events has the answers that no newer record replaces. The caller must close it.
	Events *Events
	Counts RevisionCounts
	Moves  Moves
	// Vacated counts the students whose answers have all moved to other students.
	Vacated int64
}

// Revise applies the revisions in a collection that has Revises set. The result is an ordinary collection, whose dataset has no trace of
// the replaced records. It spills to dir.
func (e *Events) Revise(ctx context.Context, dir string) (r Revised, err error) {
	owners := NewOwners(dir)
	defer owners.Close()
	if _, err := e.eachRevised(ctx, owners.AddStudent); err != nil {
		return r, err
	}
	if r.Moves, err = owners.FindMoves(); err != nil {
		return r, err
	}
	r.Events = e.NewWithoutRevisions()
	r.Events.SpillTo(dir)
	r.Counts, err = e.eachRevised(ctx, func(events []dataplane.Event) error {
		events = r.Moves.Remove(events)
		if len(events) == 0 {
			r.Vacated++
		}
		for _, event := range events {
			if err := r.Events.Add(event); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		r.Events.Close()
	}
	return r, err
}

// NewWithoutRevisions returns an empty collection for the answers that remain after the revisions in e.
func (e *Events) NewWithoutRevisions() *Events {
	empty := NewEvents()
	empty.Once = e.Once
	empty.UnorderedSubmissions = e.UnorderedSubmissions
	empty.Groups = e.Groups
	return empty
}

// eachRevised calls visit with each student's newest revisions.
func (e *Events) eachRevised(ctx context.Context, visit func([]dataplane.Event) error) (RevisionCounts, error) {
	r := newStudentReader(e)
	r.merger.once = false // the final dataset drops and counts the duplicates that have no ID
	err := pairReaders(ctx, r, newStudentReader(NewEvents()), func(events, _ []dataplane.Event) error { return visit(events) })
	return r.merger.Revisions, err
}
