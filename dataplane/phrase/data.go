package phrase

import (
	"slices"
	"strings"
)

// Reasons why a row is rejected or dropped, and why a file cannot be read.
const (
	Empty     Template = "%s is empty" // the name of a column or a field
	Filtered  Template = "%s is excluded by data.filter"
	NoField   Template = "no field %q"
	RaggedRow Template = "the row has another number of fields than the header, which has %d"
	NoColumn  Template = "no such column, for %s" // the key of the job file that names the column
)

// MeansNoValue reports whether the reason for rejecting a row says that a value is absent, as opposed to invalid.
func MeansNoValue(reason string) bool {
	what, _, _ := strings.Cut(reason, ": ") // the text after the colon is advice
	if Empty.Matches(what) || NoField.Starts(reason) {
		return true
	}
	// Extractions of earlier releases may have these reasons.
	starts := []Template{`"" is `, "no field", "no value"}
	wholes := []Template{"%s is missing", "%s is null", "%s is NULL", "%s is not there"}
	return slices.ContainsFunc(starts, func(t Template) bool { return t.Starts(reason) }) ||
		slices.ContainsFunc(wholes, func(t Template) bool { return t.Matches(what) })
}

// Locations of rows and events.
const (
	RowSeparator          = ", row "        // stands between the name of a file and the number of a row
	InQuestion   Template = ", question %q" // follows the number of a row
	InColumn     Template = ", column %q"   // follows the number of a row
	Event        Template = "event %s"      // the ID of a quarantined event
)

// AfterFilePattern returns a regular expression for the part of a row's location that follows the name of the file.
// Earlier releases wrote "line" for "row".
func AfterFilePattern() string {
	const quoted = `".*"`
	return `(?:` + RowSeparator + `|, line )\d+(?:` + InQuestion.Pattern(quoted) + `|` + InColumn.Pattern(quoted) + `)?`
}

// IsEventLocation reports whether a location names a quarantined event, as opposed to a row of a file.
func IsEventLocation(at string) bool { return Event.Starts(at) && !strings.Contains(at, RowSeparator) }

// SkippedParts begins the description of the archive members or sheets that were not read. Their names follow it.
const SkippedParts = "without the "

// The beginnings of the warnings that quote the values of a filter, which viewers must not see. All arguments are quoted.
const (
	UnmatchedValues Template = "no row has %s, which data.filter lists for column %s"
	CaseVariant     Template = "data.filter lists %s for column %s, but the rows have only %s. " + CaseMatters
	CaseMatters              = "Letter case matters"
)

// OfDataset stands between the name of an exported table and the ID of its dataset.
const OfDataset = " of dataset "

// Parts of the error of the validate stage.
const (
	CheckSeparator = "; and "         // stands between the failed checks
	FixSource      = "Fix the source" // begins the advice on drift
)
