package stage

import (
	"context"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// writtenDataset describes a new dataset for the plausibility checks.
type writtenDataset struct {
	id       string
	manifest *lake.Manifest
	found    lake.Found
	items    []string // as the source spells them
	isOnce   bool     // see lake.Events.Once
	students studentSource
}

// studentSource calls visit with each student's events, in the order of a dataset.
type studentSource func(ctx context.Context, visit func([]dataplane.Event) error) error

// describeWritten describes the result of lake.WriteDataset.
func describeWritten(events *lake.Events, m *lake.Manifest, id string) writtenDataset {
	students := func(ctx context.Context, visit func([]dataplane.Event) error) error {
		return lake.EachStudentOf(ctx, events, lake.NewEvents(), func(history, _ []dataplane.Event) error { return visit(history) })
	}
	return writtenDataset{id: id, manifest: m, found: events.Found(), items: events.Items(), isOnce: events.Once, students: students}
}

// storedStudents returns the students of a stored dataset.
func storedStudents(b lake.Blobs, m *lake.Manifest) studentSource {
	return func(ctx context.Context, visit func([]dataplane.Event) error) error {
		for k := range m.Parts {
			if err := m.ReadPartStudents(ctx, b, k, visit); err != nil {
				return err
			}
		}
		return nil
	}
}
