package state_test

import (
	"slices"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Every command that the state applies has a row in the table in wire/number.go, which gives the command's feature
// level, name and audit trail fields.
func TestCommands_MatchCommandTableInPackageWire(t *testing.T) {
	t.Parallel()
	names := map[string]wire.Number{}
	for n := range wire.Number(1000) {
		if n.Name() != "" && !slices.Contains(state.Commands(), n) {
			t.Errorf("command %d has a row in wire/number.go, and nothing applies it", n)
		}
	}
	for _, n := range state.Commands() {
		if other := names[n.Name()]; n.Name() == "" || other != 0 {
			t.Errorf("command %d is called %q, as is %d: give it a row in wire/number.go", n, n.Name(), other)
		}
		if names[n.Name()] = n; n.Level() > wire.FeatureLevel {
			t.Errorf("command %d needs feature level %d: raise wire.FeatureLevel", n, n.Level())
		}
	}
}
