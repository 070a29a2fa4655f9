package extract

import (
	"context"
	"errors"
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// historySample is the number of answers after which no further student is examined. Students come in the order of their
// masked IDs, so the sample is random.
const historySample = 50_000

var errSampleFull = errors.New("the sample is full")

// checkHistories returns warnings about answers that repeat within the histories of a sample of students.
func (p plausibility) checkHistories(ctx context.Context, students studentSource, hasAttempts bool) ([]string, error) {
	var retries retryCounts
	copies := newCopyCounts(p.s.Columns.Time == schema.ColumnRow)
	err := students(ctx, func(history []dataplane.Event) error {
		history = history[:min(len(history), historySample)]
		retries.addStudent(history)
		copies.addStudent(history)
		if retries.answers >= historySample {
			return errSampleFull
		}
		return nil
	})
	if err != nil && !errors.Is(err, errSampleFull) {
		return nil, fmt.Errorf("sample histories: %w", err)
	}
	warnings := copies.warnings()
	if p.s.Columns.FirstTry == (settings.FirstTry{}) {
		warnings = append(warnings, retries.warnings(hasAttempts)...)
	}
	return warnings, nil
}
