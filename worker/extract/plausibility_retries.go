package extract

import (
	"fmt"

	"cohort/coordinator/student/progress"
	"cohort/dataplane"
)

// minSolvedRetries is the minimum number of retries after a correct answer for a warning.
const minSolvedRetries = 20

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

// warnings returns a warning if new problems seem to count as retries.
func (c *retryCounts) warnings(hasAttempts bool) []string {
	if !c.suggestsGeneratedProblems() {
		return nil
	}
	warning := fmt.Sprintf("about %d %% of the answers repeat an item and count as retries, which are no evidence for progress. But %d %% of these retries "+
		"follow a correct answer. If an item generates a new problem each time, set data.columns.first_try to true",
		100*c.retries/c.answers, 100*c.solved/c.retries)
	if hasAttempts {
		return []string{warning + `, and send attempts with "first_try": true`}
	}
	return []string{warning + ", or to a column that marks first tries"}
}
