package state_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestDeleteAllVersions_KeepsOnlyTheNumbers(t *testing.T) {
	l := servingAt(t, wire.FeatureLevel)
	l.must(wire.CmdPromote, wire.Promote{Model: rasch, Version: 2, Stage: wire.Production})
	l.must(wire.CmdSetModel, wire.SetModel{Model: rasch, Version: 1, Alias: "first"})
	c := wire.DeleteVersion{Model: rasch, All: true}
	l.declined(wire.CmdDeleteVersion, c, wire.CodeConflict, "deploy stop")
	l.stopByUser(0)
	l.must(wire.CmdDeleteVersion, c)
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"train1", "train2", "serve1"}})

	v := l.s.Read()
	replayed := wire.Replay(v.History(nil, rasch))
	if versions := v.Versions(nil, rasch); len(versions) > 0 || l.production() != 0 || replayed.Production() != 0 {
		t.Errorf("got the versions %v and the history %+v, want no versions", versions, replayed)
	}
	if got := l.version("train3", "w3", asIs); got != 3 {
		t.Errorf("the next version is %d, want 3", got)
	}
}
