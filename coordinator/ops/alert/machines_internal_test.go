package alert

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestFindLostCoordinators_CountsOnlyVotersThatStore(t *testing.T) {
	t.Parallel()
	all := []wire.Coordinator{
		{ID: "c1", Raft: "c1:1", Voter: true, Alive: true, Leader: true, Fault: "it cannot commit"},
		{ID: "c2", Raft: "c2:1", Voter: true, Alive: true, Fault: "it stores nothing"},
		{ID: "c3", Raft: "c3:1", Voter: true, Fault: "it stores nothing"},
		{ID: "c4", Raft: "c4:1", Alive: true},
	}
	var got []string
	findLostCoordinators(Input{Facts: Facts{Coordinators: all}}, func(_ string, p problem) { got = append(got, p.text) })
	want := []string{
		"coordinator c2 is running, but it stores nothing: 1 of 3 are up, 2 needed",
		"coordinator c3 is lost: 1 of 3 are up, 2 needed",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("problems (-want +got):\n%s", d)
	}
}
