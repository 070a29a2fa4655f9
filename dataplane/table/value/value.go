// Package value normalizes the strings in an event log. It defines which strings represent a
// missing value and which strings are the same name. Extraction, the gateway and replicas all use
// it, so that a skill in a request matches the skill on which the model was trained.
package value

import (
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Missing reports whether a text stands for a missing value: it is empty, or a marker that R,
// pandas, a database or a spreadsheet writes. NULL, None, NaN and N/A count in upper or lower case.
// NA counts in capitals only: "Na" is sodium, and "na" a Japanese syllable.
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

// ID returns the normal form of a text that identifies a student or a row: its Name, and 12 for
// 12.0. Ids are normalised one by one, because students are masked one by one. The names of skills
// and items are compared as a column instead, see WholeNumbers.
func ID(s string) string { return WithoutDecimals(Name(s)) }

// StoredID returns the form of a student's id that hashes of forgotten students are made of, and masked ids in data
// sets that were begun before ids became a Name. It must never change: these hashes are stored.
func StoredID(s string) string { return WithoutDecimals(norm.NFC.String(strings.TrimSpace(s))) }
