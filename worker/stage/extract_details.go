package stage

import (
	"cmp"
	"context"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// supersededBase is an input that sourceEdit adds. It is the last extraction with the current settings, if the run builds on a
// newer extraction instead.
const supersededBase = "superseded"

// readStoredWithDetails is like readStored, but takes FirstTry and Options from the superseded base, for the answers that it has.
// A run in between may have overwritten the values of a column with a constant.
func (x *extractor) readStoredWithDetails(ctx context.Context, from *lake.Extraction, add func(dataplane.Event) error) error {
	if x.in[supersededBase] == "" {
		return x.readStored(ctx, from, add)
	}
	superseded, err := lake.ReadExtraction(ctx, x.env.Blobs, x.in[supersededBase])
	if err != nil {
		return err
	}
	originals := x.newScratchEvents()
	defer originals.Close()
	if err := lake.ReadEvents(ctx, x.env.Blobs, cmp.Or(superseded.Written, superseded.Dataset), originals.Add); err != nil {
		return err
	}
	stored := x.newScratchEvents()
	defer stored.Close()
	if err := x.readStored(ctx, from, stored.Add); err != nil {
		return err
	}
	return lake.EachStudentOf(ctx, stored, originals, func(events, originals []dataplane.Event) error {
		copyDetails(events, originals)
		for _, e := range events {
			if err := add(e); err != nil {
				return err
			}
		}
		return nil
	})
}

// copyDetails copies FirstTry and Options between the matching events of one student. Events with equal keys match in order.
func copyDetails(to, from []dataplane.Event) {
	unmatched := map[dataplane.AnswerKey][]*dataplane.Event{}
	for k := range from {
		key := matchKey(from[k])
		unmatched[key] = append(unmatched[key], &from[k])
	}
	for k := range to {
		key := matchKey(to[k])
		if matches := unmatched[key]; len(matches) > 0 {
			to[k].FirstTry = matches[0].FirstTry
			to[k].Options = matches[0].Options
			unmatched[key] = matches[1:]
		}
	}
}
