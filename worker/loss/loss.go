// Package loss counts the answers that students would lose if one dataset replaced another.
package loss

import (
	"context"
	"errors"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// ErrOtherMask means that the students of two datasets cannot be matched.
var ErrOtherMask = errors.New("the datasets have different mask keys")

// Counter compares datasets.
type Counter struct {
	Blobs lake.Blobs
	// Erased returns the students whose answers do not count. It may be nil.
	Erased func(context.Context) (dataplane.Forgotten, error)
	// Ignores selects the events that do not count. It may be nil.
	Ignores func(*dataplane.Event) bool
}

// Count returns the answers of the dataset oldID that the dataset newID lacks.
func (c Counter) Count(ctx context.Context, oldID, newID string) (none wire.LostHistory, err error) {
	old, err := lake.ReadManifest(ctx, c.Blobs, oldID)
	if err != nil {
		return none, err
	}
	updated, err := lake.ReadManifest(ctx, c.Blobs, newID)
	if err != nil {
		return none, err
	}
	if old.Mask != updated.Mask {
		return none, ErrOtherMask
	}

	run := comparison{Counter: c}
	if c.Erased != nil {
		if run.erased, err = c.Erased(ctx); err != nil {
			return none, err
		}
	}
	for part := range min(len(old.Parts), len(updated.Parts)) {
		if old.Parts[part].Hash == updated.Parts[part].Hash {
			continue
		}
		if err := run.comparePart(ctx, old, updated, part); err != nil {
			return none, err
		}
	}
	return run.lost, nil
}

// comparison holds the count so far.
type comparison struct {
	Counter
	erased dataplane.Forgotten // may be nil
	lost   wire.LostHistory
}

// comparePart compares one part of two datasets. A student is in the same part of both.
func (c *comparison) comparePart(ctx context.Context, old, updated *lake.Manifest, part int) error {
	before, err := c.readPart(ctx, old, part)
	if err != nil {
		return err
	}
	after, err := c.readPart(ctx, updated, part)
	if err != nil {
		return err
	}
	for student, history := range before {
		lost := countLost(history, after[student])
		if lost == 0 || (c.erased != nil && c.erased.FindMasked(old.Mask, student) != "") {
			continue
		}
		c.lost.Students++
		c.lost.Answers += int64(lost)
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
func (c *comparison) readPart(ctx context.Context, m *lake.Manifest, part int) (map[string][]pastAnswer, error) {
	histories := map[string][]pastAnswer{}
	var counted lake.Timeline
	err := m.ReadPart(ctx, c.Blobs, part, func(e dataplane.Event) error {
		if c.Ignores != nil && c.Ignores(&e) {
			return nil
		}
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
