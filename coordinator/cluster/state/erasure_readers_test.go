package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestErase_KeepsTheFilesOfAJobThatTheSearchMissed(t *testing.T) {
	l := registryAt(t, featurelevel.SafeRetraining)
	l.submit("unrelated", l.lifeOf("other")...)
	l.submit("late", l.lifeOf("old")...)
	c := wire.Erase{Replaced: map[string]string{"old": "new"}, Removed: []string{"part"}}
	l.refused(wire.CodeConflict, wire.CmdErase, c)
	c.Readers = []string{"late"}
	l.must(wire.CmdErase, c)
}
