package stagekind

import "cohort/dataplane/featurelevel"

// The kinds of stages that only a pipeline with register.starter has.
const (
	// Starter registers a version of the starter model, unless a trained version is in production.
	Starter Kind = "starter"
	// SizeCheck skips the training if there is too little data to compare a model with the starter.
	SizeCheck Kind = "size-check"
)

var (
	_ = defineKind(Starter, Definition{
		Levels:  []int{featurelevel.Starters, featurelevel.StudentProgress},
		Outputs: contents{"manifest": ContentModel},
	})
	_ = defineKind(SizeCheck, Definition{
		Levels: []int{featurelevel.Starters}, Reusable: true,
		Inputs: contents{"shards": ContentShards, "folds": ContentFolds},
		Memory: Memory{First: 150, Event: 120, Packed: 12},
	})
)
