package node

import (
	"log/slog"
	"slices"
	"testing"
)

func TestLoadCoordinators_IgnoresMembersOfOtherSeeds(t *testing.T) {
	dir := t.TempDir()
	log := slog.New(slog.DiscardHandler)
	loadCoordinators(dir, []string{"seed"}, log).save([]string{"member"})
	for seed, want := range map[string][]string{"seed": {"member", "seed"}, "other": {"other"}} {
		if got := loadCoordinators(dir, []string{seed}, log).all(); !slices.Equal(got, want) {
			t.Errorf("with the seed %q: got %v, want %v", seed, got, want)
		}
	}
}
