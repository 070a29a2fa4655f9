package extract

// Versions of the extract stage that the tests run. Stages and extractions store these numbers, so they must never change.
const (
	timeRules     = 4  // also of import, at featurelevel.LocalTimes
	checkedRules  = 8  // at featurelevel.CheckedExports
	identityRules = 9  // at featurelevel.CheckedGuesses
	columnRules   = 10 // at featurelevel.TimeColumns
	sourceRules   = 11 // at featurelevel.UniformSources
)
