package quality

import (
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

func TestPartCheck_CountsRestoredAnswersAsAccepted(t *testing.T) {
	now := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)
	answer := func(item string, hours time.Duration) dataplane.Event {
		return dataplane.Event{Student: "ann", Item: item, Skill: "k", Time: now.Add(hours * time.Hour).UnixMicro()}
	}
	accepted := []dataplane.Event{answer("q1", -8)}
	fresh := answer("q2", -7)
	quarantined := answer("q17", 1000)
	p, err := NewPartCheck(PartInput{At: now.UnixMilli(), Spec: settings.DefaultValidate(), Parts: 1, HasBaseline: true})
	if err != nil {
		t.Fatal(err)
	}
	p.WasExcluded = func(e *dataplane.Event) bool { return e.Item == "q17" }
	if err := p.AddStudent(accepted, []dataplane.Event{answer("q17", -9), accepted[0], fresh, quarantined}); err != nil {
		t.Fatal(err)
	}

	for k, want := range []bool{false, false, true} {
		if got := p.comparer.kept[k].isNew; got != want {
			t.Errorf("answer %d is new: %t, want %t", k, got, want)
		}
	}
	if got := p.comparer.accepted.events[0].Item; got != "q17" {
		t.Errorf("the first accepted answer is to %s, want q17", got)
	}
	if got := p.baseline.last; got != accepted[0].Time {
		t.Errorf("the baseline ends at %d, want %d, because a quarantined answer is not accepted", got, accepted[0].Time)
	}
}
