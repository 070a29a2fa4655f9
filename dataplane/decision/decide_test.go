package decision_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
)

func TestPolicy_DecidesAnswers(t *testing.T) {
	answer := dataplane.Event{Student: "ann", ID: "7", Item: "12", Skill: "a", Updated: 5}
	with := func(edit func(*dataplane.Event)) dataplane.Event {
		e := answer
		edit(&e)
		return e
	}
	marker := func(state dataplane.RecordState, revision int64) dataplane.Event {
		return dataplane.Event{Student: "ann", ID: "7", Item: "12.0", Updated: revision, State: state}
	}
	hidden := with(func(e *dataplane.Event) { e.State = decision.Hidden + 1 })
	otherItem := with(func(e *dataplane.Event) { e.Item = "13" })
	type events = []dataplane.Event
	for name, c := range map[string]struct {
		policy        decision.Policy
		moves         lake.Moves
		records, want events
		omitted       decision.Omitted
	}{
		"visible":      {records: events{answer}, want: events{answer}},
		"hidden":       {records: events{hidden, hidden, otherItem}, want: events{otherItem}, omitted: decision.Omitted{Hidden: 1}},
		"newer marker": {records: events{marker(decision.Excluded, 6), answer}, omitted: decision.Omitted{Withdrawn: 1, Markers: 1}},
		"equal marker": {records: events{marker(decision.Excluded, 5), answer}, want: events{answer}, omitted: decision.Omitted{Markers: 1}},
		"table's row":  {records: events{marker(decision.Withdrawn, 0)}, omitted: decision.Omitted{Withdrawn: 1, Markers: 1}},
		"moved item": {
			moves:   lake.Moves{Keys: map[string][]dataplane.AnswerKey{"ann": {{ID: "7", Item: "12"}}}},
			records: events{answer, otherItem}, want: events{otherItem},
		},
		"constants": {
			policy: decision.Policy{FirstTry: true, Options: 4}, records: events{answer},
			want: events{{Student: "ann", ID: "7", Item: "12", Skill: "a", Updated: 5, FirstTry: true, Options: 4}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, omitted := c.policy.Decide(c.records, c.moves)
			if !slices.Equal(got, c.want) {
				t.Errorf("answers (-want +got):\n%s", cmp.Diff(c.want, got))
			}
			if omitted != c.omitted {
				t.Errorf("omitted = %+v, want %+v", omitted, c.omitted)
			}
		})
	}
}
