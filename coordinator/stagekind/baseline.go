package stagekind

import "cohort/dataplane/featurelevel"

// Baseline is the kind of the stage that fits the logistic baseline beside a pipeline's training.
const Baseline Kind = "baseline"

var _ = defineKind(Baseline, Definition{
	Levels:   []int{featurelevel.DividedStages},
	Reusable: true,
	Inputs:   contents{"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral},
	Outputs:  contents{"logistic": ContentLearned},
	Memory:   Memory{First: 100, Event: 12, Packed: 12, Detailed: 8},
})
