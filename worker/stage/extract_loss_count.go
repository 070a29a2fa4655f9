package stage

import (
	"context"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
)

// lossCounter counts the answers of a stored dataset that other datasets lack. It matches answers only by student and time,
// because an edited mapping may change any other field.
type lossCounter struct {
	blobs  lake.Blobs
	stored *lake.Manifest
	rules  int          // see lake.Extraction.Rules
	mask   *mask.Masker // knows the erased students, whose answers do not count
	bounds table.Bounds // answers outside the bounds do not count

	ignoresStudents, ignoresTimes bool // the edit has changed this field too
}

type studentTime struct {
	student string
	time    int64
}

// countMissing returns the number of stored answers that are in none of the datasets.
func (c *lossCounter) countMissing(ctx context.Context, datasets ...string) (missing int64, err error) {
	others := make([]*lake.Manifest, len(datasets))
	for k, id := range datasets {
		if others[k], err = lake.ReadManifest(ctx, c.blobs, id); err != nil {
			return 0, err
		}
	}
	step := 1 // a student is in the same part of every dataset, so one part at a time is in memory
	if c.ignoresStudents {
		step = dataplane.Parts
	}
	for from := 0; from < dataplane.Parts; from += step {
		n, err := c.countMissingInParts(ctx, others, from, from+step)
		if err != nil {
			return 0, err
		}
		missing += n
	}
	return missing, nil
}

func (c *lossCounter) countMissingInParts(ctx context.Context, others []*lake.Manifest, from, to int) (missing int64, err error) {
	stored, err := c.countAnswers(ctx, c.stored, from, to)
	if err != nil {
		return 0, err
	}
	found := make([]map[studentTime]int64, len(others))
	for k, m := range others {
		if found[k], err = c.countAnswers(ctx, m, from, to); err != nil {
			return 0, err
		}
	}
	for key, n := range stored {
		matched := int64(0)
		for _, counts := range found {
			matched = max(matched, counts[key])
		}
		missing += max(n-matched, 0)
	}
	return missing, nil
}

// countAnswers counts the answers in a range of a dataset's parts.
func (c *lossCounter) countAnswers(ctx context.Context, m *lake.Manifest, from, to int) (map[studentTime]int64, error) {
	counts := map[studentTime]int64{}
	var history []dataplane.Event
	visit := func(e dataplane.Event) error {
		if len(history) > 0 && history[0].Student != e.Student {
			c.addStudent(counts, history)
			history = history[:0]
		}
		history = append(history, e)
		return nil
	}
	for k := from; k < min(to, len(m.Parts)); k++ {
		if m.Parts[k].Hash == "" {
			continue
		}
		if err := m.ReadPart(ctx, c.blobs, k, visit); err != nil {
			return nil, err
		}
	}
	c.addStudent(counts, history)
	return counts, nil
}

func (c *lossCounter) addStudent(counts map[studentTime]int64, history []dataplane.Event) {
	if len(history) == 0 || c.mask.HasForgotten(history[0].Student) {
		return
	}
	for _, answer := range lake.Steps(history, lake.First) {
		if c.bounds.Excludes(answer.Time) {
			continue
		}
		var key studentTime
		if !c.ignoresStudents {
			key.student = answer.Student
		}
		if !c.ignoresTimes {
			key.time = answer.Time
		}
		counts[key]++
	}
}
