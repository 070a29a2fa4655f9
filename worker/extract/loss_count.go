package extract

import (
	"cmp"
	"context"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/worker/loss"
)

// answerSet has the answers of an extraction, including the hidden answers.
type answerSet struct {
	blobs   lake.Blobs
	records *lake.Manifest
	// corrected has the answers that newer records have moved or withdrawn.
	corrected lake.Moves
}

// readAnswerSet spills to dir.
func readAnswerSet(ctx context.Context, b lake.Blobs, dir string, e *lake.Extraction) (s answerSet, err error) {
	s.blobs = b
	id := e.Dataset
	if e.Omitted.Hidden > 0 {
		id = cmp.Or(e.Written, id)
	}
	if s.records, err = lake.ReadManifest(ctx, b, id); err != nil {
		return s, err
	}
	s.corrected, err = loss.ReadCorrected(ctx, b, dir, e)
	return s, err
}

// answersIn returns the answers among a student's records, in place.
func (s answerSet) answersIn(records []dataplane.Event) []dataplane.Event {
	return slices.DeleteFunc(s.corrected.Remove(records), func(e dataplane.Event) bool { return decision.IsMarker(e.State) })
}

// lossCounter counts the stored answers that other extractions lack. It matches answers only by student and time,
// because an edited mapping may change any other field. An answer that has moved or is withdrawn is not lost.
type lossCounter struct {
	stored answerSet
	mask   *mask.Masker // knows the erased students, whose answers do not count
	bounds table.Bounds // answers outside the bounds do not count

	ignoresStudents, ignoresTimes bool // the edit has changed this field too
	matchesIDs                    bool // the mapping is the same, so an answer with an ID is not lost if it only has another time
	mayMove                       bool // a row may have moved to another student without leaving its older record in the source
}

type countedAnswer struct {
	student, id string
	time        int64
}

// countMissing returns the number of stored answers that are in none of the other sets.
func (c lossCounter) countMissing(ctx context.Context, others ...answerSet) (missing int64, err error) {
	missing, err = c.countUnmatched(ctx, others, nil)
	if err != nil || missing == 0 || !c.mayMove || c.ignoresStudents {
		return missing, err
	}
	hasMoved := map[rowKey]bool{}
	keyOf := func(e *dataplane.Event) dataplane.AnswerKey { return dataplane.AnswerKey{ID: e.ID, Time: e.Time} }
	for _, other := range others {
		found, err := findMovedRows(func(visit studentPair) error { return c.pairWith(ctx, other, visit) }, keyOf, false)
		if err != nil {
			return 0, err
		}
		for row, isMoved := range found {
			if isMoved {
				hasMoved[row] = true
			}
		}
	}
	if len(hasMoved) == 0 {
		return missing, nil
	}
	return c.countUnmatched(ctx, others, hasMoved)
}

// pairWith visits each student's stored answers together with the student's answers in another set.
func (c lossCounter) pairWith(ctx context.Context, other answerSet, visit studentPair) (err error) {
	for k := 0; k < dataplane.Parts && err == nil; k++ {
		stored := c.stored.records.OpenPart(ctx, c.stored.blobs, k)
		current := other.records.OpenPart(ctx, other.blobs, k)
		err = lake.PairStudents(stored, current, func(before, now []dataplane.Event) error { return visit(c.stored.answersIn(before), now) })
		stored.Close()
		current.Close()
	}
	return err
}

// countUnmatched is like countMissing, given the rows that have moved.
func (c lossCounter) countUnmatched(ctx context.Context, others []answerSet, hasMoved map[rowKey]bool) (missing int64, err error) {
	step := 1 // a student is in the same part of every dataset, so one part at a time is in memory
	if c.ignoresStudents {
		step = dataplane.Parts
	}
	uncorrected := func(records []dataplane.Event) []dataplane.Event {
		answers := c.stored.answersIn(records)
		for _, other := range others {
			answers = other.corrected.Remove(answers)
		}
		return slices.DeleteFunc(answers, func(e dataplane.Event) bool { return hasMoved[rowKeyOf(&e)] })
	}
	for from := 0; from < dataplane.Parts; from += step {
		stored, err := c.countAnswers(ctx, c.stored, uncorrected, from, from+step)
		if err != nil {
			return 0, err
		}
		found := make([]map[countedAnswer]int64, len(others))
		for k, other := range others {
			if found[k], err = c.countAnswers(ctx, other, other.answersIn, from, from+step); err != nil {
				return 0, err
			}
		}
		missing += countShortfall(stored, found)
	}
	return missing, nil
}

// countShortfall returns by how much the stored counts exceed the highest of the other counts.
func countShortfall(stored map[countedAnswer]int64, others []map[countedAnswer]int64) (missing int64) {
	for key, n := range stored {
		matched := int64(0)
		for _, counts := range others {
			matched = max(matched, counts[key])
		}
		missing += max(n-matched, 0)
	}
	return missing
}

// countAnswers counts the answers in a range of a set's parts. answersIn selects them from a student's records.
func (c lossCounter) countAnswers(
	ctx context.Context, s answerSet, answersIn func([]dataplane.Event) []dataplane.Event, from, to int,
) (map[countedAnswer]int64, error) {
	counts := map[countedAnswer]int64{}
	for k := from; k < to; k++ {
		err := s.records.ReadPartStudents(ctx, s.blobs, k, func(records []dataplane.Event) error {
			c.addStudent(counts, answersIn(records))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return counts, nil
}

func (c lossCounter) addStudent(counts map[countedAnswer]int64, history []dataplane.Event) {
	if len(history) == 0 || c.mask.HasForgotten(history[0].Student) {
		return
	}
	for _, answer := range lake.Steps(history, lake.First) {
		if c.bounds.Excludes(answer.Time) {
			continue
		}
		var key countedAnswer
		if !c.ignoresStudents {
			key.student = answer.Student
		}
		if c.matchesIDs && answer.ID != "" {
			key.id = answer.ID
		} else if !c.ignoresTimes {
			key.time = answer.Time
		}
		counts[key]++
	}
}
