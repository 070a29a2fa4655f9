package extract

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// differenceFinder compares a reproduction with the recorded extraction.
type differenceFinder struct {
	c *config
	outcome
}

// storeDifference stores the output "difference" of a reproduction whose source has changed since, and adds it to outputs.
// The output has the location of the first changed row, and its old and new values. The compare stage decides whether
// the change matters, because the model may have been trained on only some of the events. There is no output
// if the events are equal.
func storeDifference(ctx context.Context, c *config, o outcome, outputs map[string]string) error {
	c.env.Progress(wire.Progress{Message: "looking for what has changed in " + c.name()})
	removed, added, err := lake.Differences(ctx, c.env.Blobs, c.recorded.Dataset, o.dataset.id)
	if err != nil {
		return fmt.Errorf("compare extractions: %w", err)
	}
	if len(removed)+len(added) == 0 {
		return nil
	}
	difference, err := differenceFinder{c, o}.firstChange(ctx, removed, added)
	if err != nil {
		return err
	}
	outputs["difference"], err = lake.Write(ctx, c.env.Blobs, []byte(c.redactor.Text(difference.Error())))
	return err
}

// firstChange describes the first row, in source order, that now yields a different event. If there is no such row, it
// describes an event whose row was removed.
func (x differenceFinder) firstChange(ctx context.Context, removed, added []dataplane.Event) (*dataplane.InputError, error) {
	d := lake.Difference{}
	fault := &dataplane.InputError{File: x.c.name()}
	if len(added) > 0 {
		at, event, err := x.locateFirst(ctx, added)
		if err != nil {
			return nil, err
		}
		fault.File = at
		d.Is = event
	}
	for k := range removed {
		if d.Is == nil || lake.Same(&removed[k], d.Is) {
			d.Was = &removed[k]
			break
		}
	}
	fault.Column = x.changedColumn(d)
	if d.Is == nil {
		if err := x.describeNewReject(ctx, fault); err != nil {
			return nil, err
		}
	}
	fault.Text += d.String()
	switch {
	case d.Was == nil && len(removed) > 0:
		fault.Text += "; " + (&lake.Difference{Was: &removed[0]}).String()
	case len(removed) > 1 || len(added) > 1:
		fault.Text += fmt.Sprintf("; in total, %d events were removed and %d are new", len(removed), len(added))
	}
	return fault, nil
}

// describeNewReject finds the first row that is rejected now but was not rejected by the recorded extraction, and
// writes its location and the reason into the given error.
func (x differenceFinder) describeNewReject(ctx context.Context, fault *dataplane.InputError) error {
	were := map[lake.Reject]bool{}
	for _, hash := range x.c.recorded.Rejects {
		err := lake.ReadRejects(ctx, x.c.env.Blobs, hash, func(j lake.Reject) error {
			j.Day = 0 // extractions below feature level 30 lack it
			were[j] = true
			return nil
		})
		if err != nil {
			return fmt.Errorf("compare rejects: %w", err)
		}
	}
	for _, j := range x.rows.rejects {
		j.Day = 0
		if !were[j] {
			fault.File = j.At
			fault.Column = j.Column
			fault.Text = reword.Stored(j.Reason) + "; "
			return nil
		}
	}
	return nil
}

// errLocated stops reading once the row is found.
var errLocated = errors.New("the changed row was found")

// locateFirst rereads the source until a row yields one of the candidates. It returns the row's location and that
// event.
func (x differenceFinder) locateFirst(
	ctx context.Context, candidates []dataplane.Event,
) (place string, event *dataplane.Event, err error) {
	// Ignore Rank, which the source does not have, and Groups, which may differ between a row and its stored event.
	wanted := make(map[dataplane.Event]string, len(candidates))
	for _, e := range candidates {
		groups := e.Groups
		e.Rank = 0
		e.Groups = ""
		wanted[e] = groups
	}
	again := *x.rows
	again.records = x.c.newEvents()
	defer again.records.Close()
	again.reader = &table.Reader{
		Mapper: x.rows.reader.Mapper, Again: true, Reject: func(lake.Reject) error { return nil },
		Placed: func(read *dataplane.Event, at func() string) error {
			e := x.dataset.joined(*read)
			e.Groups = ""
			e.Updated = 0
			groups, ok := wanted[e]
			if !ok {
				return nil
			}
			e.Groups = groups
			place = at()
			event = &e
			return errLocated
		},
	}
	err = again.readAll(ctx)
	switch {
	case errors.Is(err, errLocated):
		return place, event, nil
	case err != nil:
		return "", nil, err
	}
	return "", nil, fmt.Errorf("%s changed while it was being read", x.c.name())
}

// changedColumn returns the column of the first value that differs, or "" if the event was removed or added.
func (x differenceFinder) changedColumn(d lake.Difference) string {
	if d.Was == nil || d.Is == nil {
		return ""
	}
	names := x.rows.reader.Columns()
	switch {
	case d.Was.Correct != d.Is.Correct:
		return names[schema.FieldCorrect]
	case d.Was.Skill != d.Is.Skill:
		return names[schema.FieldSkill]
	case d.Was.Item != d.Is.Item:
		return names[schema.FieldItem]
	case d.Was.Elapsed != d.Is.Elapsed:
		return names[schema.FieldElapsed]
	}
	return ""
}
