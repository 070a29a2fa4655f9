package stage

import (
	"context"
	"fmt"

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
	if err := x.readStored(ctx, base, stored.Add); err != nil {
		return err
	}
	current := x.newScratchEvents()
	defer current.Close()
	if err := x.readUnfiltered(ctx, src, plan, current); err != nil {
		return err
	}
	if err := lake.EachStudentOf(ctx, stored, current, x.retainStudent); err != nil {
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
	r := &table.Reader{Mapper: table.NewMapper(x.s.Columns, x.mask, bounds), Emit: to.Add, Reject: func(lake.Reject) error { return nil }}
	if err := x.configureReader(ctx, r); err != nil {
		return err
	}
	r.SetFilters(nil)
	r.CompactDates = x.made.CompactDates
	return src.Read(ctx, plan.Source, r)
}

// retainStudent adds a student's stored answers that are not among the current answers, if the job still selects them.
func (x *extractor) retainStudent(stored, current []dataplane.Event) error {
	unmatched := map[dataplane.AnswerKey]int{}
	for _, answer := range groupAnswers(current) {
		unmatched[matchKey(answer[0])]++
	}
	for _, answer := range groupAnswers(stored) {
		key := matchKey(answer[0])
		unmatched[key]--
		if unmatched[key] >= 0 || !x.read.SelectsStored(answer) {
			continue
		}
		x.made.Retained++
		for _, e := range answer {
			if err := x.events.Add(e); err != nil {
				return err
			}
		}
	}
	return nil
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
