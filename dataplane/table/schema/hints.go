package schema

import (
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
)

// OptionalHint returns a sentence to append to the "no such column" error for a key from FieldKeys. The sentence starts
// with a space. It is empty for all keys except columns.item.
func OptionalHint(key string) string {
	if key != FieldKeys()[FieldItem] {
		return ""
	}
	return ` If the log names only skills, set data.columns.item: "".`
}

// IsMissingItem reports whether an error says that a file has no item column.
func IsMissingItem(err *dataplane.InputError) bool {
	return strings.HasPrefix(err.Text, phrase.NoColumn.Format(FieldKeys()[FieldItem]))
}

// EndSentence adds a full stop, unless the text ends in a question mark.
func EndSentence(text string) string {
	if strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// NearestName returns the candidate that is closest to name, provided that the edit distance is at most about a
// third of name's length. Otherwise it returns "".
func NearestName(name string, candidates []string) string {
	best := ""
	minDistance := len(name)/3 + 2 // exclusive limit; it shrinks to the best distance so far
	for _, candidate := range candidates {
		distance := editDistance(strings.ToLower(name), strings.ToLower(candidate))
		if distance < minDistance {
			best = candidate
			minDistance = distance
		}
	}
	return best
}

// IsTypo reports whether two names differ in at most one byte, ignoring letter case.
func IsTypo(name, other string) bool {
	return other != "" && editDistance(strings.ToLower(name), strings.ToLower(other)) <= 1
}

// editDistance returns the Levenshtein distance of two texts, in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1) // row[j] is the distance between b[:j] and the current prefix of a
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			above := row[j+1]
			row[j+1] = min(diagonal+cost, row[j]+1, above+1) // substitution, insertion, deletion
			diagonal = above
		}
	}
	return row[len(b)]
}
