package schema

import "cohort/dataplane/featurelevel"

// Rules is a version of the rules for reading files and values, numbered by the feature level that introduced it. A
// dataset keeps the rules with which it began, so that its ID stays the same. The zero value selects the newest rules.
type Rules int

// The versions of the rules. Each includes the changes of the earlier versions.
const (
	FirstRules    Rules = featurelevel.Initial         // CSV with commas and a header in the first row, and plain values
	FormRules     Rules = featurelevel.DataForms       // adds other formats, separators, encodings, date formats and words for answers
	TimeRules     Rules = featurelevel.LocalTimes      // adds month names in other languages; typed times without a zone use the job's zone
	ExportRules   Rules = featurelevel.PlatformExports // corrects the reading of inputs that earlier rules accepted but misread
	CheckedRules  Rules = featurelevel.CheckedExports  // resolves rows that change the meaning of other rows, and rejects tables with deleted rows
	IdentityRules Rules = featurelevel.CheckedGuesses  // uses the whole identity of students and answers, and applies settings before punctuation
	ColumnRules   Rules = featurelevel.TimeColumns     // reads numeric dates in the job's zone, and despite invalid values in their column
	SourceRules   Rules = featurelevel.UniformSources  // resolves column names and expressions in topics and tables as in files
	StrictRules   Rules = featurelevel.StrictReading   // filters ignore letter case; ambiguous rows are refused
	MarkerRules   Rules = featurelevel.MissingMarkers  // the rules for empty cells apply to all missing values; infinite scores are invalid

	// NewestRules is the zero value, which always selects the newest rules.
	NewestRules Rules = 0
)

// Before reports whether the rules are older than a version.
func (r Rules) Before(version Rules) bool { return r != 0 && r < version }
