// Package feedrule decides which pipeline feeds a model, and which dataset is current, and which stored answers a run continues.
// Its rules are functions of plain data, which package state collects. Raft's Apply calls them, so changing a result requires a
// feature level.
//
// See "The current dataset" in coordinator/serving/DESIGN.md, and "Stored answers" in coordinator/cluster/state/DESIGN.md.
package feedrule

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// CompareAge orders datasets from old to new. Times decide only between runs from below feature level 25.
func CompareAge(a, b wire.FedDataset) int {
	return cmp.Or(
		cmp.Compare(a.Reading.SubmitIndex, b.Reading.SubmitIndex),
		cmp.Compare(a.JobAt, b.JobAt),
		cmp.Compare(a.Reading.ExtractIndex, b.Reading.ExtractIndex),
	)
}

// Insert returns a copy of a feed's datasets in which d is current, without the datasets that d supersedes.
func Insert(datasets []wire.FedDataset, d wire.FedDataset) (result []wire.FedDataset, changesHistories bool) {
	if d.HasOnlyAttempts() {
		d.Dataset = ""
		d.Extraction = ""
		d.Mask = ""
	}
	isCurrent := len(datasets) > 0 && datasets[0].Dataset == d.Dataset && hasAllReadersOf(&d, &datasets[0])
	if isCurrent {
		d.Revision = datasets[0].Revision
		d.ErasedIndex = datasets[0].ErasedIndex
	}
	others := slices.DeleteFunc(slices.Clone(datasets), func(old wire.FedDataset) bool { return hasAllReadersOf(&d, &old) })
	return slices.Insert(others, 0, d), !isCurrent
}

// hasAllReadersOf reports whether everyone who can read the dataset old can also read d.
func hasAllReadersOf(d, old *wire.FedDataset) bool {
	return d.Course == old.Course && d.IDColumns == old.IDColumns && (d.Mask == old.Mask || old.Mask == "")
}
