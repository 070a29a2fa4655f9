package worker

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWithSupportedCode_RaisesOnlyOutdatedStages(t *testing.T) {
	oldest := stagekind.VersionAt(stagekind.Train, featurelevel.Oldest)
	newest := stagekind.VersionAt(stagekind.Train, featurelevel.Newest)
	for stored, want := range map[int]int{0: oldest, 1: oldest, oldest - 1: oldest, oldest: oldest, newest: newest} {
		a := withSupportedCode(wire.Assignment{Stage: wire.Stage{Kind: stagekind.Train, Code: stored}})
		if got := a.Stage.CodeVersion(); got != want {
			t.Errorf("version that runs a stage of version %d = %d, want %d", stored, got, want)
		}
	}
}

func TestWithSupportedCode_KeepsTheEarlierReadingRules(t *testing.T) {
	for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
		want := stagekind.VersionAt(kind, featurelevel.StrictReading-1)
		for _, stored := range []int{want - 1, want} {
			a := withSupportedCode(wire.Assignment{Stage: wire.Stage{Kind: kind, Code: stored}})
			if got := a.Stage.CodeVersion(); got != want {
				t.Errorf("version that runs a stage %s of version %d = %d, want %d", kind, stored, got, want)
			}
		}
	}
}
