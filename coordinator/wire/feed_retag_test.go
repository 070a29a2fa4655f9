package wire_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestFits_RetaggingInTheSameColumnKeepsItsOwnDataset(t *testing.T) {
	const columns = "user, problem, skill"
	version := &wire.ModelVersion{IDColumns: columns, Retags: columns}
	for _, isOwn := range []bool{false, true} {
		if got := (&wire.FedDataset{IDColumns: columns, Guest: isOwn}).Fits(version); got != isOwn {
			t.Errorf("a dataset with Guest = %t fits: %t, want %[1]t", isOwn, got)
		}
	}
}
