// Package loss counts the answers that students would lose if one dataset replaced another. A student is in the same part of both
// datasets, so each part is counted by itself.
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

// BytesPerEvent is the memory that Counter.CountPart takes, per event of both datasets' parts.
const BytesPerEvent = 100

// Datasets is a dataset and its replacement.
type Datasets struct{ Old, New *lake.Manifest }

// Open reads the manifests of two datasets. It returns ErrOtherMask if they cannot be compared.
func Open(ctx context.Context, b lake.Blobs, oldID, newID string) (d Datasets, err error) {
	if d.Old, err = lake.ReadManifest(ctx, b, oldID); err != nil {
		return d, err
	}
	if d.New, err = lake.ReadManifest(ctx, b, newID); err != nil {
		return d, err
	}
	if d.Old.Mask != d.New.Mask {
		return d, ErrOtherMask
	}
	return d, nil
}

// Costs returns the number of events that each part must read. It is 0 if the part cannot have lost an answer.
func (d Datasets) Costs() []int64 {
	costs := make([]int64, min(len(d.Old.Parts), len(d.New.Parts)))
	for k := range costs {
		if old, updated := d.Old.Parts[k], d.New.Parts[k]; old.Events > 0 && old.Hash != updated.Hash {
			costs[k] = old.Events + updated.Events
		}
	}
	return costs
}

// Count is the loss in some parts.
type Count struct {
	Lost   wire.LostHistory
	IsGone bool // a part's file is missing, so Lost is incomplete
}

// Sum adds the counts of all parts.
func Sum(parts []Count) (total Count) {
	for _, p := range parts {
		total.Lost.Students += p.Lost.Students
		total.Lost.Answers += p.Lost.Answers
		total.IsGone = total.IsGone || p.IsGone
	}
	return total
}

// IsGone reports whether an error means that a file no longer exists.
func IsGone(err error) bool {
	return errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrWrittenOff)
}

// Counter compares datasets.
type Counter struct {
	Blobs lake.Blobs
	// Erased returns the students whose answers do not count. It may be nil.
	Erased func(context.Context) (dataplane.Forgotten, error)
	// Ignores selects the events that do not count. It may be nil.
	Ignores func(*dataplane.Event) bool
	// Corrected returns the answers that newer records have moved or withdrawn, which are not lost. It reads all stored records, so
	// it is called only after a student has lost an answer. It may be nil.
	Corrected func() (lake.Moves, error)
}

// CountPart returns the answers in part k of the old dataset that the new dataset lacks.
func (c Counter) CountPart(ctx context.Context, d Datasets, k int) (Count, error) {
	old := d.Old.OpenPart(ctx, c.Blobs, k)
	defer old.Close()
	updated := d.New.OpenPart(ctx, c.Blobs, k)
	defer updated.Close()
	lost := c.NewAccumulator(d.Old.Mask)
	err := lake.PairStudents(old, updated, func(before, after []dataplane.Event) error { return lost.AddStudent(ctx, before, after) })
	if IsGone(err) {
		return Count{IsGone: true}, nil
	}
	return lost.Count, err
}

// Accumulator counts the loss student by student. It is not safe for concurrent use.
type Accumulator struct {
	Count

	counter       Counter
	mask          string
	erased        dataplane.Forgotten // nil until a student has lost an answer
	before, after []*dataplane.Event  // the current student's answers
}

// NewAccumulator returns an empty accumulator for datasets whose mask key has the given fingerprint.
func (c Counter) NewAccumulator(mask string) *Accumulator {
	return &Accumulator{counter: c, mask: mask}
}

// AddStudent compares a student's events in the old and in the new dataset.
func (a *Accumulator) AddStudent(ctx context.Context, before, after []dataplane.Event) (err error) {
	a.before = a.appendAnswers(a.before[:0], before)
	a.after = a.appendAnswers(a.after[:0], after)
	lost := countLost(a.before, a.after)
	if lost > 0 && a.counter.Corrected != nil {
		corrected, err := a.counter.Corrected()
		if err != nil {
			return err
		}
		a.before = a.appendAnswers(a.before[:0], corrected.Remove(slices.Clone(before)))
		lost = countLost(a.before, a.after)
	}
	if lost == 0 {
		return nil
	}
	if a.erased == nil && a.counter.Erased != nil {
		if a.erased, err = a.counter.Erased(ctx); err != nil {
			return err
		}
	}
	if a.erased == nil || a.erased.FindMasked(a.mask, before[0].Student) == "" {
		a.Lost.Students++
		a.Lost.Answers += int64(lost)
	}
	return nil
}

// appendAnswers appends the first event of each of a student's answers.
func (a *Accumulator) appendAnswers(answers []*dataplane.Event, events []dataplane.Event) []*dataplane.Event {
	var counted lake.Timeline
	for k := range events {
		if a.counter.Ignores != nil && a.counter.Ignores(&events[k]) {
			continue
		}
		earlier := counted.Answers
		counted.AddFrom(events, k)
		if counted.Answers > earlier {
			answers = append(answers, &events[k])
		}
	}
	return answers
}

// countLost returns by how many answers a history has shrunk, up to the time of its last answer. Later answers do not
// make up for lost answers. Nothing is lost if only the times differ, as in an export whose rows were renumbered.
func countLost(before, after []*dataplane.Event) int {
	if len(after) >= len(before) && slices.EqualFunc(before, after[:len(before)], equalExceptTime) {
		return 0
	}
	end := before[len(before)-1].Time
	kept := 0
	for kept < len(after) && after[kept].Time <= end {
		kept++
	}
	return max(len(before)-kept, 0)
}

// equalExceptTime compares the fields by which an answer is recognised in another dataset.
func equalExceptTime(a, b *dataplane.Event) bool {
	return a.Item == b.Item && a.Skill == b.Skill && a.Correct == b.Correct
}
