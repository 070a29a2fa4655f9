package stagekind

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

// ModelKinds is the first feature level with kinds of models other than DKT. It raised the versions of all stages that
// handle models, so that workers of earlier releases do not get these stages.
const ModelKinds = 6

// DataForms is the first feature level at which job files can describe the format of the data, such as its layout,
// encoding and time format. It raised the versions of the stages that read sources.
const DataForms = 7

// LocalTimes is the first feature level at which typed timestamps without a zone use data.columns.time_zone, dates and
// ids are read in more formats, and an import skips answers with an implausible time. It raised the versions of the
// stages that read sources.
const LocalTimes = 10

// EvaluationCurves is the first feature level at which evaluation reports have ROC curves and per-skill metrics.
const EvaluationCurves = 8

// FirstAnswers is the first feature level at which evaluations report separate metrics for first answers to a question.
const FirstAnswers = 10

// SimultaneousAnswers is the first feature level at which shards mark answers that were submitted together.
const SimultaneousAnswers = 10

// Clocks is the first feature level at which shards store the times of answers, and models use the time between
// answers. It raised the versions of all stages that read shards or such models. From this level on, evaluation reports
// also have metrics by group of answers, and compare first answers with the per-skill mean.
const Clocks = 11

// Predictions is the first feature level at which tests and evaluations store their predictions of individual answers.
const Predictions = 11

// GraphSteps is the feature level that invalidates cached training results, because earlier releases of the graph
// engine computed wrong gradients for nodes with equal hashes. It raised the versions of the stages that train only to
// change their cache keys: this release runs the corrected code for every version.
const GraphSteps = 14

// ReKTOnGPUs is the first feature level at which a job file can request a GPU for a rekt model. Earlier coordinators
// reject such a file. It raised no stage version, because a worker that cannot use its GPU computes bit-identical
// results on the CPU.
const ReKTOnGPUs = 12

// BF16OnCPUs is the first feature level at which a job file can request bf16 training on CPUs. It raised no stage
// version, because a worker without support for it rejects the task with an explanation.
const BF16OnCPUs = 12

// GuardedPromotions is the first feature level at which evaluations compare a candidate with production only on
// students that neither model was trained on. From this level on, promotions also respect rollbacks and wait until a
// deployed version is serving.
const GuardedPromotions = 15

// ReliablePredictions is the first feature level at which new jobs get the current training rules, such as bounded
// forgetting (see jobfile.Spec.WithCurrentRules). It raised the versions of the stages that train or read a model,
// because an earlier worker would ignore these settings.
const ReliablePredictions = 16

// Courses is the first feature level at which an extraction can read a single course from the attempt log. A worker of
// an earlier release would read all courses.
const Courses = 16

// PlatformExports is the first feature level at which imports and lake sources skip uncommitted files, and read quiz
// scores and .NET ticks correctly. It raised the versions of the stages that read sources.
const PlatformExports = 18

// TimeSplits is the first feature level at which a job can hold out the latest answers instead of students.
const TimeSplits = 19

// CheckedSplits is the first feature level at which a split by time can start its test period at a date, and test
// stages warn about misleading test sets. It raised the versions of the stages that read or record the split, because a
// worker of an earlier release would ignore the date.
const CheckedSplits = 22

// StudentGroups is the first feature level at which datasets store the groups of students, and evaluations report on them.
// It raised the versions of the stages that write or read datasets or check gates: an earlier worker would drop the groups, or
// reject their column.
const StudentGroups = 19

// BatchScores is the first feature level at which a job can score all students.
const BatchScores = 19

// LargeBatches is the first feature level at which the default batch size of rekt grows with the training data. It raised
// the versions of the stages that train or register a model: an earlier worker would ignore train.batch_scaling, and cannot
// read sparse gradients.
const LargeBatches = 20

// LargerBatches is the first feature level with train.batch_scaling large, and with steps of more than
// jobfile.MaxContributions terms. It raised the versions of the stages that train, whose members now share the work
// after the last epoch.
const LargerBatches = 22

// MasteryEvidence is the first feature level at which a skill counts as mastered only if the student's own answers
// support it, and each practised skill has a status. It raised the versions of the stages that fit, compare or export
// mastery verdicts.
const MasteryEvidence = 22

// UnmetTargets is the first feature level at which a mastery target without a threshold does not fall back to the
// default threshold, and training searches for a lower target. It raised the versions of the train and score stages.
const UnmetTargets = 23

// StudentCorrections is the first feature level at which a new rekt model corrects its predictions for each student, and
// predicts skills without training answers like unknown skills. It raised the version of the train stage.
const StudentCorrections = 23

// CheckedExports is the first feature level at which an import applies rows that amend other rows, rows can be
// filtered, skills can have display names, and a job can read an exported file followed by the attempt log. It raised
// the versions of the stages that read sources.
const CheckedExports = 22

// JoinedAnswers is the first feature level at which an extraction joins an exported file with the attempt log by the
// identity of their answers. It raised the version of the extract stage.
const JoinedAnswers = 23

// CheckedGuesses is the first feature level at which imports and extractions use the whole identity of students and answers,
// and check a detected mapping against the data.
const CheckedGuesses = 23

// Curricula is the first feature level at which a model's manifest has a curriculum. It raised the version of the register
// stage.
const Curricula = 23

var (
	_ = define(Import, Definition{
		Levels:  []int{1, 5, DataForms, LocalTimes, PlatformExports, StudentGroups, CheckedExports, CheckedGuesses},
		Inputs:  contents{"events": ContentUpload, "folds": ContentUpload, "lookup": ContentGeneral},
		Outputs: contents{"dataset": ContentDataset, "folds": ContentFolds},
	})
	_ = define(Extract, Definition{
		Levels: []int{1, 5, DataForms, LocalTimes, Courses, PlatformExports, StudentGroups, CheckedExports, JoinedAnswers}, FailsExternally: true, Reusable: true,
		Inputs: contents{
			"events": ContentUpload, "folds": ContentUpload, "lookup": ContentGeneral, "base": ContentExtraction, "recorded": ContentExtraction,
		},
		Outputs: contents{
			"extraction": ContentExtraction, "dataset": ContentDataset, "folds": ContentFolds,
			"difference": ContentDerived, // says how a reproduced dataset differs from the original, and may name a masked student
		},
	})
	_ = define(Validate, Definition{
		Levels: []int{1, 5, StudentGroups}, Reusable: true,
		Inputs: contents{"extraction": ContentExtraction, "reference": ContentProfile},
		Outputs: contents{
			"dataset": ContentDataset, "report": ContentGeneral, "profile": ContentProfile,
			"quarantine": ContentDerived, // contains the times of individual answers
		},
		Memory: Memory{First: 70, Event: 10, Skill: 1000},
	})
	_ = define(Features, Definition{
		Levels: []int{1, 5, StudentGroups, CheckedSplits}, Reusable: true,
		Inputs:  contents{"dataset": ContentDataset, "folds": ContentFolds, "base": ContentFeatures},
		Outputs: contents{"features": ContentFeatures},
		Memory:  Memory{First: 250, Event: 10, Skill: 2500},
	})
	_ = define(Shard, Definition{
		Levels: []int{1, 5, ModelKinds, SimultaneousAnswers, Clocks, StudentGroups, CheckedSplits}, Reusable: true,
		Inputs:  contents{"dataset": ContentDataset, "folds": ContentFolds},
		Outputs: contents{"shards": ContentShards},
		Memory:  Memory{First: 160, Event: 40, Packed: 20, Skill: 1200},
	})
	_ = define(Train, Definition{
		Levels: []int{
			1, ModelKinds, Clocks, GraphSteps, ReliablePredictions, TimeSplits, LargeBatches, MasteryEvidence, UnmetTargets,
		},
		Reusable: true,
		Inputs:   contents{"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "length": ContentGeneral},
		Outputs:  contents{"weights": ContentLearned, "length": ContentGeneral, "batch": ContentGeneral},
		Memory:   Memory{First: 100, Event: 40, Packed: 12, Model: 42, Table: 34, Unit: 1500},
	})
	_ = define(Test, Definition{
		Levels: []int{1, ModelKinds, Clocks, ReliablePredictions, StudentGroups, CheckedSplits}, Reusable: true, AllCores: true,
		Inputs:  contents{"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned},
		Outputs: contents{"test": ContentGeneral, "predictions": ContentDerived},
		Memory:  Memory{First: 150, Event: 120, Packed: 18, Model: 16, Unit: 1500},
	})

	_ = define(Tune, Definition{Levels: []int{1}, Reusable: true, Outputs: contents{"best": ContentGeneral}})
	_ = define(Trial, Definition{
		Levels: []int{1, ModelKinds, Clocks, GraphSteps, ReliablePredictions, TimeSplits, LargeBatches, CheckedSplits}, Reusable: true,
		Inputs:  contents{"shards": ContentShards, "folds": ContentFolds, "state": ContentLearned},
		Outputs: contents{"state": ContentLearned, "trial": ContentGeneral},
		Memory:  Memory{First: 100, Event: 40, Packed: 12, Model: 42, Table: 34, Unit: 1500},
	})
	_ = define(Cross, Definition{Levels: []int{1}, Reusable: true, Outputs: contents{"cross": ContentGeneral}})

	_ = define(Evaluate, Definition{
		Levels: []int{
			1, ModelKinds, EvaluationCurves, FirstAnswers, Clocks, GuardedPromotions, ReliablePredictions, StudentGroups, MasteryEvidence,
		},
		AllCores: true,
		Inputs: contents{
			"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned, "production": ContentLearned,
			"dataset": ContentDataset, "report": ContentGeneral, "cross": ContentGeneral,
		},
		Outputs: contents{"report": ContentGeneral, "predictions": ContentDerived},
		Memory:  Memory{First: 150, Event: 120, Packed: 24, Model: 16, Unit: 1500},
	})
	_ = define(Register, Definition{
		Levels: []int{1, ModelKinds, ReliablePredictions, TimeSplits, LargeBatches, CheckedSplits, Curricula},
		Inputs: contents{
			"shards": ContentShards, "folds": ContentFolds, "best": ContentGeneral, "weights": ContentLearned,
			"extraction": ContentExtraction, "dataset": ContentDataset, "features": ContentFeatures, "batch": ContentGeneral,
		},
		Outputs: contents{"manifest": ContentModel},
		Memory:  Memory{Model: 10},
	})
	_ = define(Promote, Definition{
		Levels: []int{1, GuardedPromotions, StudentGroups, Starters}, FailsExternally: true,
		Inputs: contents{"manifest": ContentGeneral, "evaluation": ContentGeneral},
	})
	_ = define(Compare, Definition{
		Levels: []int{1, ModelKinds, ReliablePredictions, StudentGroups},
		Inputs: contents{"manifest": ContentGeneral, "dataset": ContentDataset, "difference": ContentDerived, "weights": ContentLearned},
	})
	_ = define(Serve, Definition{
		Levels: []int{1, ModelKinds, Clocks, ReliablePredictions}, Apart: true,
		Inputs: contents{"manifest": ContentGeneral, "weights": ContentLearned},
		Memory: Memory{Model: 22, Table: 17},
	})
)
