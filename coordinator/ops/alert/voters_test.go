package alert_test

import (
	"slices"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const twoVotersIncident = "two-voters map[] 1"

// newVotingWorld returns a world with the default rule for two voters, and with some voters.
func newVotingWorld(t *testing.T, voters ...string) *world {
	t.Helper()
	rules := slices.DeleteFunc(jobfile.DefaultAlertRules(), func(r jobfile.AlertRule) bool { return r.When != jobfile.WhenTwoVoters })
	w := newWorld(t, rules...)
	for _, id := range voters {
		w.facts.Coordinators = append(w.facts.Coordinators, wire.Coordinator{ID: id, Raft: id, Voter: true, Alive: true})
	}
	w.look()
	return w
}

func TestTwoVoters_RaiseAnAlertAfterAnHour(t *testing.T) {
	t.Parallel()
	ids := []string{"c1", "c2", "c3"}
	for voters, want := range map[int][]string{1: nil, 2: {twoVotersIncident}, 3: nil} {
		w := newVotingWorld(t, ids[:voters]...)
		w.after(59 * time.Minute)
		w.expect()
		w.after(time.Minute)
		w.expect(want...)
	}
}

func TestTwoVoters_RaiseNoAlertWhileAThirdMakesProgress(t *testing.T) {
	t.Parallel()
	w := newVotingWorld(t, "c1", "c2")
	w.facts.Coordinators = append(w.facts.Coordinators, wire.Coordinator{ID: "c3", Raft: "c3", Alive: true})
	for copied := range int64(4) {
		w.facts.Checkups = map[string]wire.Checkup{"c3": {CopiedBlobs: copied}}
		w.after(59 * time.Minute)
		w.expect()
	}

	w.after(time.Hour)
	w.expect(twoVotersIncident)

	w.facts.Coordinators[2].Voter = true
	w.after(time.Second)
	w.expect()
}
