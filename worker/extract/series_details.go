package extract

import (
	"cmp"
	"context"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

// readStoredWithDetails is like readStored, but takes FirstTry and Options from start.superseded, for the answers that it has. That
// is the last extraction with the current settings. Below feature level 27, a run in between may have overwritten the values of a
// column with a constant.
func readStoredWithDetails(ctx context.Context, c *config, from *lake.Extraction, add func(dataplane.Event) error) (storedNotes, error) {
	if c.start.superseded == "" {
		return readStored(ctx, c, from, add)
	}
	superseded, err := lake.ReadExtraction(ctx, c.env.Blobs, c.start.superseded)
	if err != nil {
		return storedNotes{}, err
	}
	originals := c.newScratchEvents()
	defer originals.Close()
	if err := lake.ReadEvents(ctx, c.env.Blobs, cmp.Or(superseded.Written, superseded.Dataset), originals.Add); err != nil {
		return storedNotes{}, err
	}
	stored := c.newScratchEvents()
	defer stored.Close()
	notes, err := readStored(ctx, c, from, stored.Add)
	if err != nil {
		return notes, err
	}
	return notes, lake.EachStudentOf(ctx, stored, originals, func(events, originals []dataplane.Event) error {
		copyDetails(events, originals)
		return addAll(events, add)
	})
}

// copyDetails copies FirstTry and Options between the matching events of one student. Events with equal keys match in order.
func copyDetails(to, from []dataplane.Event) {
	unmatched := map[dataplane.AnswerKey][]*dataplane.Event{}
	for k := range from {
		key := decision.MatchKey(&from[k])
		unmatched[key] = append(unmatched[key], &from[k])
	}
	for k := range to {
		key := decision.MatchKey(&to[k])
		if matches := unmatched[key]; len(matches) > 0 {
			to[k].FirstTry = matches[0].FirstTry
			to[k].Options = matches[0].Options
			unmatched[key] = matches[1:]
		}
	}
}
