package evaluate

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/worker/loss"
)

const (
	// maxComparedEvents limits the time of a comparison. The parts of a dataset are random samples of its students.
	maxComparedEvents = 500_000
	// maxCorrected is the fraction of events whose skills may differ, because the source was corrected between two exports.
	maxCorrected = 0.01
)

// findRetagging returns the value of wire.ModelVersion.Retags for a dataset. scheduled may be nil.
func findRetagging(ctx context.Context, b lake.Blobs, scheduled *wire.FedDataset, dataset string) (string, error) {
	if scheduled == nil || !lake.ValidHash(scheduled.Dataset) || scheduled.Dataset == dataset {
		return "", nil
	}
	var tags tagComparison
	d, err := loss.Open(ctx, b, scheduled.Dataset, dataset)
	for k := 0; err == nil && k < min(len(d.Old.Parts), len(d.New.Parts)) && tags.shared < maxComparedEvents; k++ {
		theirs := d.Old.OpenPart(ctx, b, k)
		own := d.New.OpenPart(ctx, b, k)
		err = lake.PairStudents(theirs, own, tags.addStudent)
		theirs.Close()
		own.Close()
	}
	if err != nil && !isIncomparable(err) {
		return "", err
	}
	if float64(tags.differing) <= maxCorrected*float64(tags.shared) {
		return "", nil
	}
	return scheduled.IDColumns, nil
}

// tagComparison compares the skills of the answers that a version's dataset shares with its schedule's.
type tagComparison struct {
	shared, differing int // events of the version
}

func (c *tagComparison) addStudent(scheduled, own []dataplane.Event) error {
	type answer struct {
		time        int64
		item, skill string
	}
	known := map[answer]bool{} // each answer with each of its skills, and without a skill
	for _, e := range scheduled {
		known[answer{time: e.Time, item: e.Item}] = true
		known[answer{e.Time, e.Item, e.Skill}] = true
	}
	for _, e := range own {
		if !known[answer{time: e.Time, item: e.Item}] {
			continue
		}
		c.shared++
		if !known[answer{e.Time, e.Item, e.Skill}] {
			c.differing++
		}
	}
	return nil
}
