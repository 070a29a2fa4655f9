package detect

import (
	"slices"

	"cohort/dataplane/table/value"
)

// IgnoringOutcomes adapts a function that scores headers, so that a value such as CORRECT does not pass for the column "correct".
// Such a word counts only if the row has another sign of being a header.
func IgnoringOutcomes(score func(row []string) int) func(row []string) int {
	return func(row []string) int {
		total := score(row)
		if total/ColumnScore != 1 {
			return total
		}
		others := slices.Clone(row)
		for k, cell := range row {
			if _, isOutcome := value.Answer(cell); isOutcome {
				others[k] = ""
			}
		}
		if AreNames(row) && slices.ContainsFunc(others, isUsualName) {
			return total
		}
		return score(others)
	}
}
