package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
)

// addLostHistory adds a warning if the candidate would serve shorter histories than the version in production.
func (out *evaluateResult) addLostHistory(ctx context.Context, c *comparison) error {
	if c.a.Level < featurelevel.TrainingWindows {
		return nil
	}
	lost, err := c.findLostHistory(ctx)
	if errors.Is(err, lake.ErrNotFound) { // production serves no histories from a dataset
		return nil
	}
	if err != nil {
		return fmt.Errorf("compare the students' histories with those in production: %w", err)
	}
	if lost.Answers > 0 {
		out.Evaluation.LostHistory = &lost
		out.Warnings = append(out.Warnings, lost.Warning())
		c.env.Logger.Warn("the version shortens students' histories", "answers", lost.Answers, "students", lost.Students)
	}
	return nil
}

// findLostHistory compares the candidate's dataset with that of the version in production.
func (c *comparison) findLostHistory(ctx context.Context) (none wire.LostHistory, err error) {
	m, err := readLineage(ctx, c.env.Blobs, c.a.Production)
	if err != nil || m.Dataset == "" || m.Dataset == wire.ErasedFile {
		return none, err
	}
	if hasOnlyAttempts(ctx, c.env.Blobs, m.Extraction) {
		return none, nil
	}
	counter := lossCounter{blobs: c.env.Blobs}
	if c.env.Forgotten != nil {
		if counter.erased, err = c.env.Forgotten(ctx); err != nil {
			return none, err
		}
	}
	err = counter.compareDatasets(ctx, m.Dataset, c.data.Set.Dataset)
	return counter.lost, err
}

// hasOnlyAttempts reports whether an extraction is known to have read only the attempt log, whose answers stay in the
// histories whatever a later dataset has.
func hasOnlyAttempts(ctx context.Context, b lake.Blobs, extraction string) bool {
	if !lake.ValidHash(extraction) {
		return false
	}
	e, err := lake.ReadExtraction(ctx, b, extraction)
	if err != nil || e.Plan == "" || e.JoinsByIdentity {
		return false
	}
	plan, err := lake.ReadPlan(ctx, b, e.Plan)
	return err == nil && source.IsAttemptPlan(plan.Source)
}

// lossCounter counts the answers that a dataset has lost.
type lossCounter struct {
	blobs  lake.Blobs
	erased dataplane.Forgotten // may be nil
	lost   wire.LostHistory
}

// compareDatasets counts nothing if the mask keys differ, because the students cannot be matched.
func (l *lossCounter) compareDatasets(ctx context.Context, oldID, newID string) error {
	old, err := lake.ReadManifest(ctx, l.blobs, oldID)
	if err != nil {
		return err
	}
	updated, err := lake.ReadManifest(ctx, l.blobs, newID)
	if err != nil || old.Mask != updated.Mask {
		return err
	}
	for part := range min(len(old.Parts), len(updated.Parts)) {
		if old.Parts[part].Hash == updated.Parts[part].Hash {
			continue
		}
		if err := l.comparePart(ctx, old, updated, part); err != nil {
			return err
		}
	}
	return nil
}

// comparePart compares one part of two datasets. A student is in the same part of both.
func (l *lossCounter) comparePart(ctx context.Context, old, updated *lake.Manifest, part int) error {
	before, err := l.readPart(ctx, old, part)
	if err != nil {
		return err
	}
	after, err := l.readPart(ctx, updated, part)
	if err != nil {
		return err
	}
	for student, history := range before {
		lost := countLost(history, after[student])
		if lost == 0 || (l.erased != nil && l.erased.FindMasked(old.Mask, student) != "") {
			continue
		}
		l.lost.Students++
		l.lost.Answers += int64(lost)
	}
	return nil
}

// pastAnswer has the fields by which an answer is recognised in another dataset.
type pastAnswer struct {
	time        int64
	item, skill string
	correct     bool
}

// readPart returns each student's answers, oldest first. An answer with several skills counts once.
func (l *lossCounter) readPart(ctx context.Context, m *lake.Manifest, part int) (map[string][]pastAnswer, error) {
	histories := map[string][]pastAnswer{}
	var counted lake.Timeline
	err := m.ReadPart(ctx, l.blobs, part, func(e dataplane.Event) error {
		earlier := counted.Answers
		counted.Add(&e)
		if counted.Answers > earlier {
			histories[e.Student] = append(histories[e.Student], pastAnswer{e.Time, e.Item, e.Skill, e.Correct})
		}
		return nil
	})
	return histories, err
}

// countLost returns by how many answers a history has shrunk, up to the time of its last answer. Later answers do not
// make up for lost answers. Nothing is lost if only the times differ, as in an export whose rows were renumbered.
func countLost(before, after []pastAnswer) int {
	if len(after) >= len(before) && slices.EqualFunc(before, after[:len(before)], equalExceptTime) {
		return 0
	}
	end := before[len(before)-1].time
	kept := 0
	for kept < len(after) && after[kept].time <= end {
		kept++
	}
	return max(len(before)-kept, 0)
}

func equalExceptTime(a, b pastAnswer) bool {
	a.time = b.time
	return a == b
}
