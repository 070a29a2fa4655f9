package stagekind

import "cohort/dataplane/featurelevel"

// Baseline is the kind of the stage that fits the logistic baseline and the curriculum beside a pipeline's training. A change
// to either fit needs a new level here too, because the result is cached.
const Baseline Kind = "baseline"

var _ = defineKind(Baseline, Definition{
	Levels:   []int{featurelevel.DividedStages},
	Reusable: true,
	Inputs:   contents{"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "dataset": ContentDataset},
	Outputs:  contents{"logistic": ContentLearned, "curriculum": ContentLearned},
	Memory:   Memory{First: 100, Event: 12, Packed: 12, Detailed: 8},
})
