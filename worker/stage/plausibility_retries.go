package stage

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/student/progress"
	"cohort/dataplane"
	"cohort/dataplane/settings"
)

const (
	// retrySample is the number of answers after which no further student is examined. Students come in the order of their
	// masked IDs, so the sample is random.
	retrySample = 50_000
	// minSolvedRetries is the minimum number of retries after a correct answer for a warning.
	minSolvedRetries = 20
)

var errSampleFull = errors.New("the sample is full")

// retryCounts counts the answers that progress treats as retries.
type retryCounts struct {
	answers, retries int
	solved           int // retries of a question whose previous answer was correct
}

// addStudent counts a student's events, which must be in canonical order.
func (c *retryCounts) addStudent(events []dataplane.Event) {
	var retries progress.Retries[progress.Question]
	var previous dataplane.Moment
	wasCorrect := map[progress.Question]bool{}
	for _, a := range progress.AnswersOf(events) {
		try := a.Try(previous)
		c.answers++
		if retries.Add(try) {
			c.retries++
			if wasCorrect[try.Item] {
				c.solved++
			}
		}
		wasCorrect[try.Item] = a.Correct
		previous = a.Moment
	}
}

// suggestsGeneratedProblems reports whether many retries follow a correct answer. Students rarely retry a problem that they
// have solved, so such answers are probably on new problems with the same item.
func (c *retryCounts) suggestsGeneratedProblems() bool {
	return c.solved >= minSolvedRetries && 4*c.solved >= c.retries && float64(c.solved) > warnAboveFraction*float64(c.answers)
}

// warnOfRetries returns a warning if new problems seem to count as retries, unless the job maps first_try.
func (i *importer) warnOfRetries(ctx context.Context, students studentSource, hasAttempts bool) ([]string, error) {
	if i.s.Columns.FirstTry != (settings.FirstTry{}) {
		return nil, nil
	}
	var c retryCounts
	err := students(ctx, func(history []dataplane.Event) error {
		c.addStudent(history[:min(len(history), retrySample)])
		if c.answers >= retrySample {
			return errSampleFull
		}
		return nil
	})
	if err != nil && !errors.Is(err, errSampleFull) {
		return nil, fmt.Errorf("count retries: %w", err)
	}
	if !c.suggestsGeneratedProblems() {
		return nil, nil
	}
	warning := fmt.Sprintf("about %d %% of the answers repeat an item and count as retries, which are no evidence for progress. But %d %% of these retries "+
		"follow a correct answer. If an item generates a new problem each time, set data.columns.first_try to true",
		100*c.retries/c.answers, 100*c.solved/c.retries)
	if hasAttempts {
		return []string{warning + `, and send attempts with "first_try": true`}, nil
	}
	return []string{warning + ", or to a column that marks first tries"}, nil
}
