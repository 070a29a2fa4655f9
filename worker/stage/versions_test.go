package stage

// Stage versions that the tests run. Stages and extractions store these numbers, so they must never change.
const (
	orderedRules  = 2  // of every stage that reads or writes a dataset, at featurelevel.FileOrder
	formRules     = 3  // of import and extract, at featurelevel.DataForms
	timeRules     = 4  // of import and extract, at featurelevel.LocalTimes
	exportRules   = 6  // of extract, at featurelevel.PlatformExports
	checkedRules  = 8  // of extract, at featurelevel.CheckedExports
	identityRules = 9  // of extract, at featurelevel.CheckedGuesses
	columnRules   = 10 // of extract, at featurelevel.TimeColumns
	sourceRules   = 11 // of extract, at featurelevel.UniformSources
	momentRules   = 4  // of shard, at featurelevel.SimultaneousAnswers
)
