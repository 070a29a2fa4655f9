package retention

import (
	"testing"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestReasonToKeepAll_KeepsFilesWhileAnOldLogIsReplayed(t *testing.T) {
	c := newCluster(t)
	c.run("j", "j", nil)
	s := New(Config{Core: service.Core{State: c.state}, IsSettled: func() bool { return true }})
	c.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Oldest - 1})
	if s.reasonToKeepAll() == "" {
		t.Error("files may be removed at an outdated level, want a reason to keep them")
	}
	c.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.Oldest})
	if got := s.reasonToKeepAll(); got != "" {
		t.Errorf("reason at the previous release's level = %q, want none", got)
	}
}
