package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestErase_RecountsAndUncachesRewrittenFeatures(t *testing.T) {
	old := strings.Repeat("a", 64)
	successor := strings.Repeat("b", 64)
	l := newLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.node("a", "s-a", 2)
	stage := batch("features")
	stage.Version = 1
	l.submit("j", stage)
	token := l.place(false, on("j/features/0", "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{
		Task: "j/features/0", Token: token, Outputs: map[string]string{"features": old},
		Features: &wire.FeatureSet{ID: old, Name: "daily", Students: 7, Items: 3},
	})
	want := *l.s.Read().FeatureSets(nil)[0]
	want.ID = successor
	want.Students = 6
	want.Items = 2

	l.must(wire.CmdErase, wire.Erase{
		Replaced: map[string]string{old: successor}, Features: []wire.FeatureSet{{ID: successor, Students: 6, Items: 2}},
	})
	if got := *l.s.Read().FeatureSets(nil)[0]; got != want {
		t.Errorf("set = %+v, want %+v", got, want)
	}
	if got := len(l.s.Read().CachedResults()); got != 0 {
		t.Errorf("cached results = %d, want 0", got)
	}
}
