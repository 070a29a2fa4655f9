package stage

import (
	"context"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

const deletedRowsWarning = `the table no longer has any answers of %d of the dataset's students. To erase a student, run "cohort student forget". ` +
	`To drop the answers of all deleted rows, set "mode: full" in source.postgres`

// rowsMayChange reports whether a source is a table that is reread automatically if its extracted rows change.
func rowsMayChange(s settings.Source, level int) bool {
	return s.Kind == "postgres" && level >= featurelevel.ChangingTables
}

// rowKey identifies a row whose student or item may have changed. The ID alone is not enough, because a table may reuse the
// IDs of deleted rows.
type rowKey struct {
	id   string
	time int64
}

func rowKeyOf(answer []dataplane.Event) rowKey {
	return rowKey{strings.Clone(answer[0].ID), answer[0].Time}
}

// findReassignedRows finds the stored answers whose rows now have another student or item.
func (x *extractor) findReassignedRows(ctx context.Context, stored, current *lake.Events) (map[rowKey]bool, error) {
	isReassigned := map[rowKey]bool{} // has a key for each missing answer
	if !rowsMayChange(x.source, x.a.Level) {
		return isReassigned, nil
	}
	err := eachUnmatchedRow(ctx, stored, current, func(key rowKey) { isReassigned[key] = false })
	if err != nil || len(isReassigned) == 0 {
		return isReassigned, err
	}
	err = eachUnmatchedRow(ctx, current, stored, func(key rowKey) {
		if _, isMissing := isReassigned[key]; isMissing {
			isReassigned[key] = true
		}
	})
	return isReassigned, err
}

// eachUnmatchedRow calls visit for each answer with an ID that is in a, but not in b.
func eachUnmatchedRow(ctx context.Context, a, b *lake.Events, visit func(rowKey)) error {
	return lake.EachStudentOf(ctx, a, b, func(inA, inB []dataplane.Event) error {
		for _, answer := range unmatchedAnswers(inA, inB) {
			if answer[0].ID != "" {
				visit(rowKeyOf(answer))
			}
		}
		return nil
	})
}
