package stagekind

import "cohort/dataplane/featurelevel"

// Items counts the answers to each item of a dataset, for the item report of a model version.
const Items Kind = "item-report"

// ItemCounts is the name of an Items stage's output. The output has no data of individual students, so an erasure keeps
// it.
const ItemCounts = "items"

var _ = defineKind(Items, Definition{
	Levels:  []int{featurelevel.ItemReports},
	Inputs:  contents{"dataset": ContentDataset},
	Outputs: contents{ItemCounts: ContentGeneral},
	Memory:  Memory{First: 160, Event: 70, Packed: 20, Detailed: 12, HasGarbage: true},
})
