// Package value normalizes the strings in an event log. It defines which strings represent a
// missing value and which strings are the same name. Extraction, the gateway and replicas all use
// it, so that a skill in a request matches the skill on which the model was trained.
package value

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Missing reports whether s marks a missing value. It must be empty or a marker that R, pandas, a database or a
// spreadsheet writes. NULL, None, NaN and N/A match in any letter case. NA matches only in capitals, because "Na" is
// sodium and "na" is a Japanese syllable.
func Missing(s string) bool {
	switch len(s) {
	case 0:
		return true
	case 2:
		return s == "NA" || s == `\N`
	case 3:
		return strings.EqualFold(s, "NaN") || strings.EqualFold(s, "N/A")
	case 4:
		return strings.EqualFold(s, "NULL") || strings.EqualFold(s, "None") || s == "<NA>" || s == "#N/A"
	}
	return false
}

// MissingIn reports whether s is empty or one of the markers in data.columns.missing. If listed is nil, it is like Missing.
func MissingIn(listed []string, s string) bool {
	if listed == nil {
		return Missing(s)
	}
	return s == "" || slices.Contains(listed, s)
}

// ID returns the normal form of a student or row ID. It applies Name, and reduces 12.0 to 12. Each ID is normalised on
// its own, because students are masked one at a time. The normal form of skill and item names depends on the whole
// column instead; see WholeNumbers.
func ID(s string) string { return WithoutDecimals(Name(s)) }

// StoredID returns the form of a student ID that is hashed to record an erased student. Older datasets, which did not
// normalise IDs with Name, also use this form for masking. It must never change, because these hashes are stored.
func StoredID(s string) string { return WithoutDecimals(norm.NFC.String(strings.TrimSpace(s))) }
