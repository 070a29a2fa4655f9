package extract

import (
	"context"
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/dataplane/table"
	"cohort/worker/task"
)

const deletedRowsWarning = `the table no longer has any answers of %d of the dataset's students. ` +
	`To erase a student, run "cohort student forget". To drop the answers of all deleted rows, set "mode: full" in source.postgres`

// carriedOver counts the stored records that a reread keeps.
type carriedOver struct {
	expired           int64 // visible answers that rest on records which the source no longer has
	vanished          int   // students who have only such answers
	hasOmitted        bool  // some records are hidden, or are markers
	hasExpiredOmitted bool  // see lake.Extraction.RetainsOmitted
	passedFilters     filterSets
}

// carryOver adds the stored records that the rows of a reread do not replace. It precedes the reading of those rows.
func (r *reading) carryOver(ctx context.Context, src source.Source) (err error) {
	c := r.c
	stored := c.newScratchEvents()
	defer stored.Close()
	if r.notes, err = readStoredWithDetails(ctx, c, r.earlier, stored.Add); err != nil {
		return err
	}
	current := c.newScratchEvents()
	defer current.Close()
	if err := readUnfiltered(ctx, c, src, r.plan, current); err != nil {
		return err
	}
	pairs := func(visit studentPair) error { return lake.EachStudentOf(ctx, stored, current, visit) }
	rules := carryRules{
		hasRevisions: r.records.Revises, mayHaveExpired: r.plan.KeepsMissing, isTable: rowsMayChange(c.source, c.levels),
		keepsRecords: c.keepsRecords, bounds: c.bounds, filters: newFilterEdit(c, r.earlier, r.reader.SelectsStored),
	}
	if rules.isTable && c.format.MoveRule != decision.MoveNothing {
		if rules.movedRows, err = findMovedRows(pairs, decision.MatchKey, c.format.MoveRule == decision.MoveRows); err != nil {
			return err
		}
	}
	err = pairs(func(before, now []dataplane.Event) error {
		return addAll(rules.carryStudent(before, now, &r.carried), r.records.Add)
	})
	if err != nil {
		return err
	}
	if r.carried.hasOmitted {
		r.carried.passedFilters = rules.filters.passed
	}
	if err := refuseCarried(c, rules, r.carried.expired); err != nil {
		return err
	}
	if n := r.carried.expired; n > 0 {
		r.warnings = append(r.warnings,
			fmt.Sprintf("the whole source was read again. The dataset keeps %d stored answers that the source no longer has", n))
	}
	if r.carried.vanished > 0 && r.rowSecurity == "" && rules.isTable {
		r.warnings = append(r.warnings, fmt.Sprintf(deletedRowsWarning, r.carried.vanished))
	}
	return nil
}

// refuseCarried returns an error if only the user can say whether the expired answers belong in the dataset.
func refuseCarried(c *config, rules carryRules, expired int64) error {
	switch {
	case expired == 0:
	case !rules.mayHaveExpired:
		text := fmt.Sprintf("files were overwritten, and no longer have %d stored answers. %s. %s", expired, acceptGapAdvice, freshAdvice)
		return &dataplane.InputError{File: c.name(), Text: text}
	case c.keepsRecords && !rules.filters.isDecidable && !c.source.AcceptGap:
		return task.Inputf("the edited data.filter cannot be applied to %d earlier answers that the source no longer has. %s %s. %s",
			expired, acceptGapAdvice, lateFilterNote, freshAdvice)
	}
	return nil
}

// readUnfiltered reads all records of a plan. The records that data.filter excludes are hidden instead of missing.
func readUnfiltered(ctx context.Context, c *config, src source.Source, plan *lake.Plan, to *lake.Events) error {
	bounds := c.bounds
	isTable := rowsMayChange(c.source, c.levels)
	if isTable {
		bounds = table.Bounds{} // an update may have moved a row out of the time range
	}
	mapper, err := c.newMapper(ctx, c.recordColumns(), bounds)
	if err != nil {
		return err
	}
	mapper.HidesFiltered = true
	mapper.CompactDates = c.format.CompactDates
	r := &table.Reader{Mapper: mapper, Emit: to.Add, Reject: func(lake.Reject) error { return nil }}
	if isTable {
		r.Mark = to.Add
	} else if c.format.RevisedBy != "" {
		r.Mark = markIdentified(to)
	}
	return src.Read(ctx, plan.Source, r)
}
