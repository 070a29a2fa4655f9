package extract

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

func stateNames() map[string]dataplane.RecordState {
	return map[string]dataplane.RecordState{
		"visible": decision.Visible, "excluded": decision.Excluded, "withdrawn": decision.Withdrawn, "moved": decision.Moved,
		"hidden": decision.Hidden,
	}
}

// parseAnswer parses the events of one answer. Each has the form "STATE SKILL REVISION", and commas separate them.
func parseAnswer(t *testing.T, text string) (events []dataplane.Event) {
	t.Helper()
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		e := dataplane.Event{Student: "ann", ID: "7", Item: "q", Time: 5}
		var state string
		if _, err := fmt.Sscan(line, &state, &e.Skill, &e.Updated); err != nil {
			t.Fatal(err)
		}
		e.State = stateNames()[state]
		if decision.IsMarker(e.State) {
			e.Skill = ""
		}
		events = append(events, e)
	}
	return events
}

func TestCarryStudent_KeepsWhatTheSourceDoesNotReplace(t *testing.T) {
	t.Parallel()
	table := carryRules{isTable: true, mayHaveExpired: true}
	movedRow := carryRules{isTable: true, mayHaveExpired: true, movedRows: map[rowKey]bool{{"7", 5}: true}}
	revised := carryRules{hasRevisions: true, mayHaveExpired: true}
	overwritten := carryRules{hasRevisions: true}
	for name, c := range map[string]struct {
		rules                carryRules
		stored, source, want string
		expired              int64
		isIrreproducible     bool
	}{
		"deleted row":          {rules: table, stored: "visible a 0", want: "visible a 0", expired: 1},
		"updated row":          {rules: table, stored: "visible a 0", source: "visible b 0"},
		"filtered row":         {rules: table, stored: "visible a 0", source: "hidden a 0", want: "hidden a 0"},
		"changed and filtered": {rules: table, stored: "visible a 0", source: "hidden b 0", want: "withdrawn - 0"},
		"row with half credit": {rules: table, stored: "visible a 0", source: "excluded - 0", want: "withdrawn - 0"},
		"withdrawn, deleted":   {rules: table, stored: "withdrawn - 0", want: "withdrawn - 0"},
		"row graded again":     {rules: table, stored: "withdrawn - 0", source: "visible a 0"},
		"hidden row deleted":   {rules: table, stored: "hidden a 0", want: "hidden a 0"},
		"moved row":            {rules: movedRow, stored: "visible a 0", want: "moved - 0"},
		"one skill filtered":   {rules: revised, stored: "visible a 1, visible b 1", source: "hidden a 1, visible b 1", want: "hidden a 1"},
		"other skill filtered": {rules: revised, stored: "visible a 1", source: "hidden b 1", want: "visible a 1", expired: 1},
		"skill replaced":       {rules: revised, stored: "visible a 1", source: "visible b 1"},
		"newest expired":       {rules: revised, stored: "visible b 2", source: "visible a 1", want: "visible b 2", expired: 1},
		"newer is filtered":    {rules: revised, stored: "visible a 1", source: "hidden a 2", want: "visible a 1"},
		"marker expired": {
			rules: revised, stored: "excluded - 2, visible a 1", source: "visible a 1", want: "excluded - 2", isIrreproducible: true,
		},
		"marker's file replaced": {rules: overwritten, stored: "excluded - 2, visible a 1", source: "visible a 1"},
		"newest file replaced":   {rules: overwritten, stored: "visible b 2", source: "visible a 1"},
		"moved to the erased":    {rules: overwritten, stored: "moved - 2", source: "visible a 1", want: "moved - 2", isIrreproducible: true},
	} {
		t.Run(name, func(t *testing.T) {
			c.rules.filters = &filterEdit{isUnchanged: true, passed: filterSets{nil}}
			var counts carriedOver
			got := c.rules.carryStudent(parseAnswer(t, c.stored), parseAnswer(t, c.source), &counts)
			if diff := cmp.Diff(parseAnswer(t, c.want), got); diff != "" {
				t.Errorf("kept events (-want +got):\n%s", diff)
			}
			if counts.expired != c.expired {
				t.Errorf("expired answers = %d, want %d", counts.expired, c.expired)
			}
			if counts.hasExpiredOmitted != c.isIrreproducible {
				t.Errorf("hasExpiredOmitted = %t, want %t", counts.hasExpiredOmitted, c.isIrreproducible)
			}
		})
	}
}
