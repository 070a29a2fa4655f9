package stagekind

import "cohort/dataplane/featurelevel"

// The feature levels that this package exports. Each constant is the first level with a feature, which the table in package
// featurelevel describes. New features are added only to that table.
const (
	ModelKinds          = featurelevel.ModelKinds
	DataForms           = featurelevel.DataForms
	EvaluationCurves    = featurelevel.EvaluationCurves
	FirstAnswers        = featurelevel.FirstAnswers
	LocalTimes          = featurelevel.LocalTimes
	SimultaneousAnswers = featurelevel.SimultaneousAnswers
	Clocks              = featurelevel.Clocks
	Predictions         = featurelevel.Predictions
	BF16OnCPUs          = featurelevel.BF16OnCPUs
	ReKTOnGPUs          = featurelevel.ReKTOnGPUs
	GraphSteps          = featurelevel.GraphSteps
	GuardedPromotions   = featurelevel.GuardedPromotions
	Courses             = featurelevel.Courses
	ReliablePredictions = featurelevel.ReliablePredictions
	PlatformExports     = featurelevel.PlatformExports
	BatchScores         = featurelevel.BatchScores
	StudentGroups       = featurelevel.StudentGroups
	TimeSplits          = featurelevel.TimeSplits
	LargeBatches        = featurelevel.LargeBatches
	CheckedExports      = featurelevel.CheckedExports
	CheckedSplits       = featurelevel.CheckedSplits
	ItemReports         = featurelevel.ItemReports
	LargerBatches       = featurelevel.LargerBatches
	MasteryEvidence     = featurelevel.MasteryEvidence
	CheckedGuesses      = featurelevel.CheckedGuesses
	Curricula           = featurelevel.Curricula
	JoinedAnswers       = featurelevel.JoinedAnswers
	PackedHistories     = featurelevel.PackedHistories
	Starters            = featurelevel.Starters
	StudentCorrections  = featurelevel.StudentCorrections
	UnmetTargets        = featurelevel.UnmetTargets
)
