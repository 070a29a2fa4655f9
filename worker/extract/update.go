package extract

import (
	"context"
	"fmt"
	"io"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/worker/task"
	"cohort/worker/team"
)

// updateRequest asks for the parts of a new dataset. With Rules, it has the stored records and the new records of an increment.
// Otherwise it has the answers that the stored records give.
type updateRequest struct {
	Stored *lake.Manifest
	Rules  *storedRules
	Policy decision.Policy
	Moves  lake.Moves
	Layout *lake.Layout // see lake.PartUpdate

	added *lake.Events // the new records of all parts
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
	Notes   storedNotes
	Omitted decision.Omitted
}

// newUpdatePass returns the pass that computes an updateRequest.
func newUpdatePass(env task.Env) *team.Pass[updateRequest, updatedPart] {
	compute := func(ctx context.Context, q *updateRequest, k int) (p updatedPart, err error) {
		converter := &storedConverter{mask: q.Stored.Mask}
		edit := func(records []dataplane.Event) []dataplane.Event {
			answers, omitted := q.Policy.Decide(records, q.Moves)
			p.Omitted.Add(omitted)
			return answers
		}
		if q.Rules != nil {
			converter.rules = *q.Rules
			edit = converter.convert
		}
		if q.Rules != nil && env.Forgotten != nil {
			if converter.erased, err = env.Forgotten(ctx); err != nil {
				return p, err
			}
		}
		updated, err := q.added.UpdatePart(ctx, env.Blobs, k, lake.PartUpdate{Stored: q.Stored, Revise: edit, Layout: q.Layout})
		if err != nil {
			return p, fmt.Errorf("add the new answers to the stored dataset: %w", err)
		}
		p.UpdatedPart = updated
		p.Notes = converter.notes
		return p, nil
	}
	return &team.Pass[updateRequest, updatedPart]{
		Env: env, Name: "writing the dataset", BytesPerEvent: team.RewriteBytesPerEvent, Compute: compute,
	}
}

// datasetUpdate has the stored parts of an updateRequest.
type datasetUpdate struct {
	pass    *team.Pass[updateRequest, updatedPart]
	leader  *team.Leader
	request updateRequest
	parts   []updatedPart
	merged  *lake.Update // of parts
}

// runUpdate stores the parts of a request, each with the layout that it assumes.
func runUpdate(ctx context.Context, c *config, q updateRequest) (*datasetUpdate, error) {
	u := &datasetUpdate{pass: newUpdatePass(c.env), leader: c.leader, request: q}
	return u, u.writeParts(ctx, nil)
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

// writeManifest stores the dataset with a layout.
func (u *datasetUpdate) writeManifest(ctx context.Context, layout lake.Layout) (m *lake.Manifest, id string, err error) {
	if err := u.writeParts(ctx, &layout); err != nil {
		return nil, "", err
	}
	m = u.merged.Manifest(layout, u.request.Stored.Mask, u.request.added.Groups)
	id, err = lake.WriteManifest(ctx, u.pass.Env.Blobs, m)
	return m, id, err
}

// writeUnjoined stores the dataset with names that keep the source's spelling.
func (u *datasetUpdate) writeUnjoined(ctx context.Context) (m *lake.Manifest, id string, err error) {
	return u.writeManifest(ctx, lake.Layout{HasElapsed: u.merged.Layout.HasElapsed})
}

// writeDataset is like the function writeDataset.
func (u *datasetUpdate) writeDataset(ctx context.Context, keepsSpelling bool) (d writtenDataset, err error) {
	layout := u.merged.Layout
	if keepsSpelling && (layout.JoinsItems || layout.JoinsSkills) {
		if _, d.unjoined, err = u.writeUnjoined(ctx); err != nil {
			return d, err
		}
	}
	if d.manifest, d.id, err = u.writeManifest(ctx, layout); err != nil {
		return d, err
	}
	d.found = u.merged.Found()
	d.items = u.merged.Items
	d.students = storedStudents(u.pass.Env.Blobs, d.manifest)
	return d, nil
}
