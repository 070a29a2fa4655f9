package monitor

import (
	"context"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
)

// learner adds live answers to what is known of a version of a model.
type learner struct {
	had      *wire.QuestionSums
	trained  *trainedQuestions
	counts   bool   // the cluster's feature level has live counts
	position uint64 // last attempt that was added; 0: none

	sums    checkpoint.LearnedSums
	live    *liveCounts
	counted bool // live has changed
}

// read reads what there is.
func (l *learner) read(ctx context.Context, b lake.Blobs) (err error) {
	l.sums = checkpoint.LearnedSums{}
	if l.had.Blob != "" {
		learned, err := checkpoint.ReadLearned(ctx, b, l.had.Blob)
		if err != nil {
			return err //nolint:wrapcheck // it says what was read
		}
		l.sums = learned.Sums()
	}
	l.live, err = readCounts(ctx, b, l.had.Counts)
	return err
}

// add adds the answers of a segment.
func (l *learner) add(segment wire.AttemptSegment, answers map[group][]entry) {
	l.position = segment.Last
	if l.counts && segment.Last > l.had.Counted {
		l.live.addSegment(segment, answers, l.trained, l.sums)
		l.counted = true
	}
	if len(l.trained.all) > 0 {
		addTo(l.sums, answers)
	}
}

// store stores what was added, and returns the command that makes it known.
func (l *learner) store(ctx context.Context, b lake.Blobs) (c wire.PutQuestions, err error) {
	c = wire.PutQuestions{Model: l.had.Model, Version: l.had.Version, Position: l.position, CheckIndex: l.had.ModifyIndex}
	if len(l.trained.all) > 0 {
		if c.Blob, err = checkpoint.WriteLearned(ctx, b, l.had.Began, l.position, l.sums); err != nil {
			return c, err //nolint:wrapcheck // it says what was stored
		}
	}
	if l.counted {
		c.Counts, err = writeCounts(ctx, b, l.live)
	}
	return c, err
}
