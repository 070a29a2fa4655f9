package stage

import (
	"context"
	"fmt"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/dataplane/table"
	"cohort/dataplane/table/value"
)

// retainMissing adds the answers of an earlier extraction that a plan of the whole source does not have.
func (x *extractor) retainMissing(ctx context.Context, src source.Source, plan *lake.Plan, base *lake.Extraction) error {
	stored := x.newScratchEvents()
	defer stored.Close()
	if err := x.readStoredWithDetails(ctx, base, stored.Add); err != nil {
		return err
	}
	current := x.newScratchEvents()
	defer current.Close()
	current.Revises = x.events.Revises && plan.KeepsMissing // otherwise no record has expired
	if err := x.readUnfiltered(ctx, src, plan, current); err != nil {
		return err
	}
	vanished, err := x.retainAnswers(ctx, stored, current)
	if err != nil {
		return err
	}

	n := x.made.Retained
	if n > 0 && !plan.KeepsMissing {
		text := fmt.Sprintf("files were overwritten, and no longer have %d stored answers. %s. %s", n, acceptGapAdvice, freshAdvice)
		return &dataplane.InputError{File: x.name(), Text: text}
	}
	x.made.Rows = n
	x.made.Kept = n
	if n > 0 {
		x.warnings = append(x.warnings, fmt.Sprintf("the whole source was read again. The dataset keeps %d stored answers that the source no longer has", n))
	}
	if vanished > 0 && x.hiddenRows == "" && rowsMayChange(x.source, x.a.Level) {
		x.warnings = append(x.warnings, fmt.Sprintf(deletedRowsWarning, vanished))
	}
	return nil
}

// newScratchEvents returns a temporary collection, which the caller must close.
func (x *extractor) newScratchEvents() *lake.Events {
	events := lake.NewEvents()
	events.SpillTo(x.env.TempDir)
	events.Uncorrected = true
	events.UnorderedSubmissions = x.events.UnorderedSubmissions
	return events
}

// readUnfiltered reads a plan without data.filter, so that a row that is now filtered out does not count as missing.
func (x *extractor) readUnfiltered(ctx context.Context, src source.Source, plan *lake.Plan, to *lake.Events) error {
	bounds, err := boundsOf(x.source)
	if err != nil {
		return err
	}
	if rowsMayChange(x.source, x.a.Level) {
		bounds = table.Bounds{} // an update may have moved a row out of the time range
	}
	r := &table.Reader{Mapper: table.NewMapper(x.s.Columns, x.mask, bounds), Emit: to.Add, Reject: func(lake.Reject) error { return nil }}
	if err := x.configureReader(ctx, r); err != nil {
		return err
	}
	r.SetFilters(nil)
	r.CompactDates = x.made.CompactDates
	return src.Read(ctx, plan.Source, r)
}

// retainAnswers adds the stored answers that no current answer replaces, if the job still selects them. It returns the number
// of students who have only such answers.
func (x *extractor) retainAnswers(ctx context.Context, stored, current *lake.Events) (vanished int, err error) {
	isReassigned, err := x.findReassignedRows(ctx, stored, current)
	if err != nil {
		return 0, err
	}
	err = lake.EachStudentOf(ctx, stored, current, func(before, now []dataplane.Event) error {
		retained := unmatchedAnswers(before, now)
		if current.Revises {
			retained = append(retained, expiredRevisions(before, now)...)
		}
		retained = slices.DeleteFunc(retained, func(answer []dataplane.Event) bool {
			return isReassigned[rowKeyOf(answer)] || !x.read.SelectsStored(answer)
		})
		if len(retained) > 0 && len(now) == 0 {
			vanished++
		}
		x.made.Retained += int64(len(retained))
		for _, e := range slices.Concat(retained...) {
			if err := x.events.Add(e); err != nil {
				return err
			}
		}
		return nil
	})
	return vanished, err
}

// unmatchedAnswers returns the answers among a student's events that are not among the student's events in another read.
func unmatchedAnswers(events, others []dataplane.Event) (unmatched [][]dataplane.Event) {
	available := map[dataplane.AnswerKey]int{}
	for _, answer := range groupAnswers(others) {
		available[matchKey(answer[0])]++
	}
	for _, answer := range groupAnswers(events) {
		key := matchKey(answer[0])
		available[key]--
		if available[key] < 0 {
			unmatched = append(unmatched, answer)
		}
	}
	return unmatched
}

// matchKey identifies an event's answer in two reads of a source, which may write an item as 12 or 12.0.
func matchKey(e dataplane.Event) dataplane.AnswerKey {
	e.Item = value.WithoutDecimals(e.Item)
	key, _ := e.AnswerKey()
	return key
}

// groupAnswers groups a student's events by answer.
func groupAnswers(events []dataplane.Event) (answers [][]dataplane.Event) {
	places := map[dataplane.AnswerKey]int{}
	for _, e := range events {
		key, isIdentified := e.AnswerKey()
		place, isKnown := places[key]
		if !isIdentified || !isKnown {
			place = len(answers)
			places[key] = place
			answers = append(answers, nil)
		}
		answers[place] = append(answers[place], e)
	}
	return answers
}
