package stagekind

import "cohort/dataplane/featurelevel"

// The kinds of the built-in stages into which job files of kind train, import and pipeline are expanded.
const (
	Import   Kind = "import"
	Extract  Kind = "extract"
	Validate Kind = "validate"
	Features Kind = "features"
	Shard    Kind = "shard"
	Train    Kind = "train"
	Test     Kind = "test"

	Tune  Kind = "tune"
	Trial Kind = "trial"
	Cross Kind = "cross-validate"

	Evaluate Kind = "evaluate"
	Register Kind = "register"
	Promote  Kind = "promote"
	Compare  Kind = "compare"
	Serve    Kind = "serve"
)

// Answers is the name of the table with the rows of a dataset; see Definition.Tables.
const Answers = "answers"

// Predicted is the name of the input from which a test stage reads a script's predictions, instead of weights.
const Predicted = "predicted"

var (
	_ = defineKind(Import, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.FileOrder, featurelevel.DataForms, featurelevel.LocalTimes,
			featurelevel.PlatformExports, featurelevel.StudentGroups, featurelevel.CheckedExports, featurelevel.CheckedGuesses,
			featurelevel.TimeColumns, featurelevel.StrictReading, featurelevel.CheckedCodePages,
		},
		Inputs: contents{
			"events": ContentUpload, "folds": ContentUpload, "lookup": ContentGeneral,
			Cleaned + "dataset": ContentDataset, Cleaned + "folds": ContentFolds,
		},
		Outputs: contents{"dataset": ContentDataset, "folds": ContentFolds},
	})
	_ = defineKind(Extract, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.FileOrder, featurelevel.DataForms, featurelevel.LocalTimes,
			featurelevel.Courses, featurelevel.PlatformExports, featurelevel.StudentGroups, featurelevel.CheckedExports,
			featurelevel.JoinedAnswers, featurelevel.TimeColumns, featurelevel.UniformSources, featurelevel.StoredRecords,
			featurelevel.RepeatedExports, featurelevel.FullExports, featurelevel.RowsInRange, featurelevel.CheckedCodePages,
		},
		FailsExternally: true, Reusable: true,
		Inputs: contents{
			"events": ContentUpload, "folds": ContentUpload, "lookup": ContentGeneral, "base": ContentExtraction, "recorded": ContentExtraction,
			Cleaned + "extraction": ContentExtraction, Cleaned + "dataset": ContentDataset, Cleaned + "folds": ContentFolds,
		},
		Outputs: contents{
			"extraction": ContentExtraction, "dataset": ContentDataset, "folds": ContentFolds,
			"difference": ContentDerived, // says how a reproduced dataset differs from the original, and may name a masked student
		},
		Tables: map[string]string{Answers: "dataset"},
		Memory: Memory{Part: 20, HasGarbage: true}, // for the stored dataset that it continues
	})
	_ = defineKind(Validate, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.FileOrder, featurelevel.StudentGroups, featurelevel.ChangingCourses, featurelevel.SharedItems,
			featurelevel.UnusableRows, featurelevel.CutExports, featurelevel.RestoredAnswers,
		},
		Reusable: true,
		Inputs:   contents{"extraction": ContentExtraction, "accepted": ContentDataset, "reference": ContentProfile},
		Outputs: contents{
			"dataset": ContentDataset, "report": ContentGeneral, "profile": ContentProfile, "lossless": ContentGeneral,
			"quarantine": ContentDerived, // contains the times of individual answers
		},
		Tables: map[string]string{Answers: "dataset"},
		Memory: Memory{First: 70, Event: 10, Skill: 1000, Part: 10, HasGarbage: true},
	})
	_ = defineKind(Features, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.FileOrder, featurelevel.StudentGroups, featurelevel.CheckedSplits,
		},
		Reusable: true,
		Inputs:   contents{"dataset": ContentDataset, "folds": ContentFolds, "base": ContentFeatures},
		Outputs:  contents{"features": ContentFeatures},
		Tables:   map[string]string{"users": "features", "skills": "features", "items": "features"},
		Memory:   Memory{First: 250, Event: 10, Skill: 2500},
	})
	_ = defineKind(Shard, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.FileOrder, featurelevel.ModelKinds, featurelevel.SimultaneousAnswers,
			featurelevel.Clocks, featurelevel.StudentGroups, featurelevel.CheckedSplits,
		},
		Reusable: true,
		Inputs:   contents{"dataset": ContentDataset, "folds": ContentFolds},
		Outputs:  contents{"shards": ContentShards},
		Memory:   Memory{First: 160, Event: 40, Packed: 20, Detailed: 8, Skill: 1200},
	})
	_ = defineKind(Train, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.Clocks, featurelevel.GraphSteps,
			featurelevel.ReliablePredictions, featurelevel.TimeSplits, featurelevel.LargeBatches, featurelevel.MasteryEvidence,
			featurelevel.UnmetTargets, featurelevel.LastingMemory, featurelevel.ScaledLength, featurelevel.LastingDKT,
			featurelevel.EarlyStopping,
		},
		Reusable: true,
		Inputs:   contents{"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "length": ContentGeneral},
		Outputs:  contents{"weights": ContentLearned, "length": ContentGeneral, "batch": ContentGeneral},
		Memory:   Memory{First: 100, Event: 40, Packed: 12, Detailed: 8, Model: 42, Table: 34, Unit: 1500, HasGarbage: true},
	})
	_ = defineKind(Test, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.Clocks, featurelevel.ReliablePredictions,
			featurelevel.StudentGroups, featurelevel.CheckedSplits, featurelevel.DividedStages, featurelevel.BalancedEvaluations,
			featurelevel.SmallFolds, featurelevel.ScriptModels,
		},
		Reusable: true, AllCores: true,
		Inputs: contents{
			"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned, "logistic": ContentLearned,
			Predicted: ContentDerived,
		},
		Outputs: contents{"test": ContentGeneral, "predictions": ContentDerived},
		Memory:  Memory{First: 150, Event: 120, Packed: 18, Detailed: 26, Model: 16, Unit: 1500, HasGarbage: true},
	})

	_ = defineKind(Tune, Definition{Levels: []int{featurelevel.Initial}, Reusable: true, Outputs: contents{"best": ContentGeneral}})
	_ = defineKind(Trial, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.Clocks, featurelevel.GraphSteps,
			featurelevel.ReliablePredictions, featurelevel.TimeSplits, featurelevel.LargeBatches, featurelevel.CheckedSplits,
			featurelevel.EarlyStopping,
		},
		Reusable: true,
		Inputs:   contents{"shards": ContentShards, "folds": ContentFolds, "state": ContentLearned},
		Outputs:  contents{"state": ContentLearned, "trial": ContentGeneral},
		Memory:   Memory{First: 100, Event: 40, Packed: 12, Detailed: 8, Model: 42, Table: 34, Unit: 1500, IsNumerous: true},
	})
	_ = defineKind(Cross, Definition{
		Levels: []int{featurelevel.Initial, featurelevel.SmallFolds}, Reusable: true, Outputs: contents{"cross": ContentGeneral},
	})

	_ = defineKind(Evaluate, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.EvaluationCurves, featurelevel.FirstAnswers,
			featurelevel.Clocks, featurelevel.GuardedPromotions, featurelevel.ReliablePredictions, featurelevel.StudentGroups,
			featurelevel.MasteryEvidence, featurelevel.AnalyticIntervals, featurelevel.NewerModels, featurelevel.DividedStages,
			featurelevel.ChangedSettings, featurelevel.IgnoredSettings,
		},
		AllCores: true,
		Inputs: contents{
			"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned, "production": ContentLearned,
			"dataset": ContentDataset, "report": ContentGeneral, "cross": ContentGeneral, "logistic": ContentLearned, "lossless": ContentGeneral,
			"extraction": ContentExtraction,
		},
		Outputs: contents{"report": ContentGeneral, "predictions": ContentDerived},
		Memory:  Memory{First: 150, Event: 120, Packed: 24, Detailed: 26, Model: 16, Unit: 1500, HasGarbage: true},
	})
	_ = defineKind(Register, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.ReliablePredictions, featurelevel.TimeSplits,
			featurelevel.LargeBatches, featurelevel.CheckedSplits, featurelevel.Curricula, featurelevel.StudentProgress,
		},
		Inputs: contents{
			"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned,
			"extraction": ContentExtraction, "dataset": ContentDataset, "features": ContentFeatures, "batch": ContentGeneral,
			"curriculum": ContentLearned,
		},
		Outputs: contents{"manifest": ContentModel},
		Memory:  Memory{Model: 10},
	})
	_ = defineKind(Promote, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.GuardedPromotions, featurelevel.StudentGroups, featurelevel.Starters,
			featurelevel.OrderedReleases,
		},
		FailsExternally: true,
		Inputs:          contents{"manifest": ContentGeneral, "evaluation": ContentGeneral},
	})
	_ = defineKind(Compare, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.ReliablePredictions, featurelevel.StudentGroups,
		},
		Inputs: contents{"manifest": ContentGeneral, "dataset": ContentDataset, "difference": ContentDerived, "weights": ContentLearned},
	})
	_ = defineKind(Serve, Definition{
		Levels: []int{
			featurelevel.Initial, featurelevel.ModelKinds, featurelevel.Clocks, featurelevel.ReliablePredictions,
		},
		Apart:  true,
		Inputs: contents{"manifest": ContentGeneral, "weights": ContentLearned},
		Memory: Memory{Model: 22, Table: 17},
	})
)
