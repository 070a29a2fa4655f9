package stagekind

// The kinds of stages that only a pipeline with register.starter has.
const (
	// Starter registers a version of the starter model, unless a trained version is in production.
	Starter Kind = "starter"
	// SizeCheck skips the training if there is too little data to compare a model with the starter.
	SizeCheck Kind = "size-check"
)

// Starters is the first feature level with the starter model, and with stages that can be skipped. It raised the version
// of the promote stage, because an earlier worker would ignore the comparison with the starter.
const Starters = 23

var (
	_ = define(Starter, Definition{
		Levels:  []int{Starters},
		Outputs: contents{"manifest": ContentModel},
	})
	_ = define(SizeCheck, Definition{
		Levels: []int{Starters}, Reusable: true,
		Inputs: contents{"shards": ContentShards, "folds": ContentFolds},
		Memory: Memory{First: 150, Event: 120, Packed: 12},
	})
)
