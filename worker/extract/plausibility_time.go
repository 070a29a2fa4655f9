package extract

import (
	"context"
	"errors"
	"fmt"

	"cohort/dataplane"
)

var errOtherTime = errors.New("an answer has another time")

// warnOfConstantTime returns a warning if answers collide because the time column has only one value. That explains all repeated,
// contradicting and unordered rows, so the warning replaces the warnings about those.
func (p plausibility) warnOfConstantTime(ctx context.Context, d writtenDataset) (string, error) {
	found := d.found
	collisions := found.Repeated + found.Corrected + found.Contradicting + found.Unordered + found.Together + found.Loose
	if p.fixedColumns || collisions == 0 || d.manifest.Students < 2 { // one student may have handed in one quiz
		return "", nil
	}
	times := emptyPeriod()
	err := d.students(ctx, func(history []dataplane.Event) error {
		for k := range history {
			times.extend(history[k].Time)
		}
		if times.from < times.to {
			return errOtherTime
		}
		return nil
	})
	if errors.Is(err, errOtherTime) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("compare times: %w", err)
	}
	return fmt.Sprintf("column %q has the same time in every row, so a student's answers count as given together, and repeated answers to "+
		"an item may count as one. If the rows are in the order of the answers, pass --time '$row' (data.columns.time)", p.s.Columns.Time), nil
}
