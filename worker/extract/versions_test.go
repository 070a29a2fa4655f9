package extract

// Versions of the extract stage that introduced reading rules. Stages and extractions store these numbers, so they must never change.
const (
	timeRules     = 4  // at featurelevel.LocalTimes
	checkedRules  = 8  // at featurelevel.CheckedExports
	identityRules = 9  // at featurelevel.CheckedGuesses
	columnRules   = 10 // at featurelevel.TimeColumns
	sourceRules   = 11 // at featurelevel.UniformSources
)
