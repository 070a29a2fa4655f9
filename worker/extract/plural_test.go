package extract

import (
	"strings"
	"testing"

	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

func TestWarnings_AgreeWithTheirCounts(t *testing.T) {
	t.Parallel()
	for want, warnings := range map[string][]string{
		"1 record contradicts another": datasetWarnings(lake.Found{Corrected: 1}),
		"2 records contradict another": datasetWarnings(lake.Found{Corrected: 2}),
		"1 answer has a newer record":  warnOfMoves(decision.MoveRows, lake.Moves{Refused: 1}),
		"2 answers have a newer":       warnOfMoves(decision.MoveRows, lake.Moves{Refused: 2}),
		"1 ID belongs to":              warnOfMoves(decision.MoveRows, lake.Moves{Reused: 1}),
		"give their 1 answer to":       warnOfMoves(decision.MoveAccounts, lake.Moves{Answers: 1}),
	} {
		if got := strings.Join(warnings, "\n"); !strings.Contains(got, want) {
			t.Errorf("got the warnings %q, want %q in them", got, want)
		}
	}
}
