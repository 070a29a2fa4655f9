package state_test

import (
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestJobsWith_MatchesWholeOwner(t *testing.T) {
	l := newLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Owners})
	l.by("ann").submit("first", batch("s"))
	l.by("anna").submit("second", batch("s"))
	if got := l.ids(state.JobFilter{Owner: "ann"}); got != "first" {
		t.Errorf("jobs = %q, want first", got)
	}
}
