package cli

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestCheckWorkers_WarnsOfUnreachableAddresses(t *testing.T) {
	t.Parallel()
	want := finding{"workers", "warn", "w2 is hidden; " + wire.UnreachableAdvice}
	if got := checkWorkers([]wire.NodeView{{}, {Unreachable: []string{"w2 is hidden"}}}); len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
