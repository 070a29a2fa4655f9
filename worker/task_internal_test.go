package worker

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWithSupportedCode_RaisesOnlyOutdatedStages(t *testing.T) {
	oldest := stagekind.VersionAt(stagekind.Extract, featurelevel.Oldest)
	newest := stagekind.VersionAt(stagekind.Extract, featurelevel.Newest)
	for stored, want := range map[int]int{0: oldest, 1: oldest, oldest - 1: oldest, oldest: oldest, newest: newest} {
		a := withSupportedCode(wire.Assignment{Stage: wire.Stage{Kind: stagekind.Extract, Code: stored}})
		if got := a.Stage.CodeVersion(); got != want {
			t.Errorf("version that runs a stage of version %d = %d, want %d", stored, got, want)
		}
	}
}
