package stage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/task"
	"cohort/worker/team"
)

// updateRequest asks for the parts of a dataset that consists of stored events and of an increment's new events.
type updateRequest struct {
	Stored *lake.Manifest
	Rules  storedRules
	Layout *lake.Layout // see lake.PartUpdate

	added *lake.Events // the new events of all parts
}

var _ team.Bulky = (*updateRequest)(nil)

// WriteBulk implements team.Bulky.
func (q *updateRequest) WriteBulk(w io.Writer) error { return q.added.Send(w) }

// ReadBulk implements team.Bulky.
func (q *updateRequest) ReadBulk(r io.Reader, dir string) (err error) {
	q.added, err = lake.ReceiveEvents(r, dir)
	return err
}

// CloseBulk implements team.Bulky.
func (q *updateRequest) CloseBulk() {
	if q.added != nil {
		q.added.Close()
	}
}

// updatedPart is a stored part of the new dataset.
type updatedPart struct {
	lake.UpdatedPart
	Notes storedNotes
}

// writeBytesPerEvent is the memory that reading a part and writing it again takes, if the events have dates and UUIDs.
const writeBytesPerEvent = 250

// newUpdatePass returns the pass that adds new events to the stored events.
func newUpdatePass(env task.Env) *team.Pass[updateRequest, updatedPart] {
	erased := &erasedStudents{load: env.Forgotten}
	compute := func(ctx context.Context, q *updateRequest, k int) (p updatedPart, err error) {
		r := &storedReviser{rules: q.Rules, mask: q.Stored.Mask}
		if r.erased, err = erased.get(ctx); err != nil {
			return p, err
		}
		p.UpdatedPart, err = q.added.UpdatePart(ctx, env.Blobs, k, lake.PartUpdate{Stored: q.Stored, Revise: r.revise, Layout: q.Layout})
		if err != nil {
			return p, fmt.Errorf("add the new answers to the stored dataset: %w", err)
		}
		p.Notes = r.notes
		return p, nil
	}
	return &team.Pass[updateRequest, updatedPart]{Env: env, Name: "writing the dataset", BytesPerEvent: writeBytesPerEvent, Compute: compute}
}

// erasedStudents loads the list of erased students once for all parts.
type erasedStudents struct {
	load func(context.Context) (dataplane.Forgotten, error) // may be nil

	mu  sync.Mutex // guards set
	set dataplane.Forgotten
}

func (e *erasedStudents) get(ctx context.Context) (dataplane.Forgotten, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.set != nil || e.load == nil {
		return e.set, nil
	}
	set, err := e.load(ctx)
	if err == nil {
		e.set = set
	}
	return set, err
}

// datasetUpdate adds the events of an increment to the dataset that it continues.
type datasetUpdate struct {
	pass    *team.Pass[updateRequest, updatedPart]
	leader  *team.Leader
	request updateRequest
	parts   []updatedPart
	merged  *lake.Update // of parts
}

// newDatasetUpdate prepares the update of an earlier extraction's dataset. The rows may be read afterwards.
func (x *extractor) newDatasetUpdate(ctx context.Context, base *lake.Extraction) (*datasetUpdate, error) {
	stored, err := lake.ReadManifest(ctx, x.env.Blobs, cmp.Or(base.Written, base.Dataset))
	if err != nil {
		return nil, err
	}
	request := updateRequest{Stored: stored, Rules: x.rulesForStored(base), added: x.events}
	return &datasetUpdate{pass: newUpdatePass(x.env), leader: x.leader, request: request}, nil
}

// updateStored stores the parts of an increment's dataset, once the new rows are read. It does nothing for another extraction.
func (x *extractor) updateStored(ctx context.Context) error {
	if x.update == nil {
		return nil
	}
	if err := x.update.writeParts(ctx, nil); err != nil {
		return err
	}
	for _, p := range x.update.parts {
		x.applyNotes(x.update.request.Rules, p.Notes)
	}
	return nil
}

// writeParts stores the parts that do not have a layout yet. If it is nil, each part is stored with the layout that it assumes.
func (u *datasetUpdate) writeParts(ctx context.Context, layout *lake.Layout) error {
	costs := u.request.added.CountByPart()
	if layout == nil {
		u.parts = make([]updatedPart, len(costs))
	}
	for k, p := range u.parts {
		costs[k] += u.request.Stored.Part(k).Events
		if layout != nil && (p.Layout == *layout || p.Events == 0) {
			costs[k] = 0
		}
	}
	u.request.Layout = layout
	if err := u.pass.Update(ctx, u.leader, &u.request, costs, u.parts); err != nil {
		return err
	}
	parts := make([]lake.UpdatedPart, len(u.parts))
	for k := range parts {
		parts[k] = u.parts[k].UpdatedPart
	}
	u.merged = u.request.added.MergeUpdates(parts)
	return nil
}

// writeDataset stores the dataset with a layout.
func (u *datasetUpdate) writeDataset(ctx context.Context, layout lake.Layout) (m *lake.Manifest, id string, err error) {
	if err := u.writeParts(ctx, &layout); err != nil {
		return nil, "", err
	}
	m = u.merged.Manifest(layout, u.request.Stored.Mask, u.request.added.Groups)
	id, err = lake.WriteManifest(ctx, u.pass.Env.Blobs, m)
	return m, id, err
}

// writeUpdated is writeDataset for an increment.
func (x *extractor) writeUpdated(ctx context.Context) (d writtenDataset, err error) {
	u := x.update
	layout := u.merged.Layout
	if unjoined := (lake.Layout{HasElapsed: layout.HasElapsed}); layout != unjoined && x.made.Written == "" {
		if _, x.made.Written, err = u.writeDataset(ctx, unjoined); err != nil {
			return d, err
		}
	}
	if d.manifest, d.id, err = u.writeDataset(ctx, layout); err != nil {
		return d, err
	}
	d.found = u.merged.Found()
	d.items = u.merged.Items
	d.students = storedStudents(x.env.Blobs, d.manifest)
	return d, nil
}

// hasEvents reports whether the dataset will have an event.
func (x *extractor) hasEvents() bool {
	if x.update != nil {
		return x.update.merged.Found().Answers > 0
	}
	return x.events.Len() > 0
}
