package extract

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// writtenDataset describes a new dataset.
type writtenDataset struct {
	id       string
	unjoined string // the ID of a copy in which names keep the source's spelling, if one was stored
	manifest *lake.Manifest
	found    lake.Found
	items    []string // as the source spells them
	isOnce   bool     // see lake.Events.Once
	students studentSource
	joined   func(dataplane.Event) dataplane.Event // see lake.Events.Joined; nil for an increment
}

// studentSource calls visit with each student's events, in the order of a dataset.
type studentSource func(ctx context.Context, visit func([]dataplane.Event) error) error

// writeDataset stores a collection, after lake.Events.JoinNumbers. With keepsSpelling, it also stores the collection as it is, if
// that differs.
func writeDataset(ctx context.Context, in input, unjoined *lake.Events, keepsSpelling bool) (d writtenDataset, err error) {
	events := unjoined.JoinNumbers()
	if events != unjoined && keepsSpelling {
		if _, d.unjoined, err = lake.WriteDataset(ctx, in.env.Blobs, unjoined, in.mask.Fingerprint()); err != nil {
			return d, err
		}
	}
	if d.manifest, d.id, err = lake.WriteDataset(ctx, in.env.Blobs, events, in.mask.Fingerprint()); err != nil {
		return d, err
	}
	d.found = events.Found()
	d.items = events.Items()
	d.isOnce = events.Once
	d.joined = events.Joined
	d.students = studentsOf(events)
	return d, nil
}

// studentsOf returns the students of a collection.
func studentsOf(events *lake.Events) studentSource {
	return func(ctx context.Context, visit func([]dataplane.Event) error) error {
		return lake.EachStudentOf(ctx, events, lake.NewEvents(), func(history, _ []dataplane.Event) error { return visit(history) })
	}
}

// datasetRecord returns the coordinator's record of a dataset.
func datasetRecord(id, name string, m *lake.Manifest, sites *dataplane.StudentSites) *wire.Dataset {
	return &wire.Dataset{ID: id, Name: name, Events: m.Events, Students: m.Students, Skills: int64(len(m.Skills)), Mask: m.Mask, Sites: sites}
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
