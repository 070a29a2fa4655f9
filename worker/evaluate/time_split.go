package evaluate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
	"cohort/dkt/sequence"
	"cohort/worker/task"
	"cohort/worker/train"
)

// loadTestData loads the data for a test or evaluate stage. With a split by time, the test part holds the answers after
// the cutoff time.
func loadTestData(ctx context.Context, env task.Env, in map[string]string, s wire.TestSettings) (*train.Corpus, error) {
	data, err := train.LoadCorpus(ctx, env, in, s.Split, s.Window, s.Model)
	if err != nil || !data.ByTime() {
		return data, err
	}
	if data, err = data.After(ctx, env.Blobs, data.Set.Cut.At); err != nil {
		return nil, err
	}
	if right := data.Parts[sequence.Test].Right(); !slices.Contains(right, 0) || !slices.Contains(right, 1) {
		return nil, inputf("split: the test needs correct and wrong answers, but the model can predict only %d of the %d answers after the cut (%s): "+
			"increase split.test, or set it to an earlier date", len(right), data.Set.Cut.After, cutOf(data))
	}
	return data, nil
}

// cutOf returns the cutoff time between the training and test answers, or nil if the split is by student.
func cutOf(data *train.Corpus) *wire.TimeCut {
	if !data.ByTime() {
		return nil
	}
	return new(wire.TimeCut(*data.Set.Cut))
}

// countNewSkillAnswers returns the number of test answers whose skill does not occur before the cutoff time.
func countNewSkillAnswers(data *train.Corpus) (n int64) {
	if !data.ByTime() {
		return 0
	}
	for _, h := range data.Tested.All() {
		for row, skill := range h.Skill {
			if data.IsAfterCut(h.Student, row) && int(skill) >= len(data.Set.Skills) && (h.Again == nil || h.Again[row] == 0) {
				n++
			}
		}
	}
	return n
}

// findTimeOverlap checks whether the production model's training data extends past the candidate's cutoff time. It
// returns nil if no test answer is affected. If the end of that data is known, it sets c.later to the test answers
// after it.
func (c *comparison) findTimeOverlap(ctx context.Context) (*wire.Overlap, error) {
	o := &wire.Overlap{Cause: wire.OverlapTime, Students: c.data.Tested.Len()}
	end, err := endOfTrainingData(ctx, c.env.Blobs, c.a.Production)
	switch cut := c.data.Set.Cut.At; {
	case errors.Is(err, lake.ErrNotFound):
		o.Cause = wire.OverlapUnknown
		return o, nil
	case err != nil:
		return nil, fmt.Errorf("cannot read the training data of the model in production: %w", err)
	case end != math.MinInt64 && value.IsPlausibleDate(end) != value.IsPlausibleDate(cut): // one is a date and the other a sequence number, so they cannot be compared
		return o, nil
	case end <= cut:
		return nil, nil
	}
	if c.later, err = c.data.After(ctx, c.env.Blobs, end); err != nil {
		return nil, err
	}
	if c.later.Parts[sequence.Test].Answers() == c.test.Answers() {
		return nil, nil
	}
	return o, nil
}

// endOfTrainingData returns the latest time that a model may have learned from. This is the cutoff of its split by time
// or, without one, the time of its dataset's newest answer. It returns math.MinInt64 if all students of that dataset
// were erased.
func endOfTrainingData(ctx context.Context, b lake.Blobs, l *wire.Lineage) (int64, error) {
	m, err := readLineage(ctx, b, l)
	switch {
	case err != nil:
		return 0, err
	case m.Cut != nil:
		return m.Cut.At, nil
	case m.Dataset == wire.ErasedFile:
		return math.MinInt64, nil
	}
	return lake.NewestTime(ctx, b, m.Dataset)
}

// readCut returns a shard set's cutoff time if the split is by time, and otherwise nil.
func readCut(ctx context.Context, b lake.Blobs, shards string, split wire.Split) (*wire.TimeCut, error) {
	if !split.ByTime() {
		return nil, nil
	}
	set, err := lake.ReadShardSet(ctx, b, shards)
	if err != nil {
		return nil, fmt.Errorf("read the cutoff time of the split: %w", err)
	}
	return (*wire.TimeCut)(set.Cut), nil
}
