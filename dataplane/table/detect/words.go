package detect

import (
	"slices"
	"strings"
	"unicode"

	"cohort/dataplane/table/schema"
)

// CountFieldWords scores how much a header resembles that of a log, even if GuessColumns does not recognise its names.
// It counts the fields whose usual name is a word of some column, as in "Correct / Incorrect". The outcome counts twice,
// because lists of students or questions do not have it.
func CountFieldWords(header []string) (n int) {
	const maxNameBytes = 40 // a longer cell is a sentence
	var words []string
	for _, name := range header {
		if len(name) <= maxNameBytes {
			words = append(words, LooseName(name))
			words = append(words, wordsOf(name)...)
		}
	}
	for field, names := range FieldNames() {
		occurs := slices.ContainsFunc(names, func(name string) bool { return slices.Contains(words, LooseName(name)) })
		if !occurs {
			continue
		}
		n++
		if schema.Field(field) == schema.FieldCorrect {
			n++
		}
	}
	return n
}

// wordsOf returns the words of a column name in lower case.
func wordsOf(name string) []string {
	return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) })
}

// SuggestsTime reports whether the name of a column says that it holds times.
func SuggestsTime(name string) bool {
	if containsAny(LooseName(name), "time", "date", "zeit", "datum", "fecha") {
		return true
	}
	words := wordsOf(name)
	return slices.Contains(words, "at") || slices.Contains(words, "ts")
}

// SuggestsOrder reports whether the name of a column says that its numbers order the answers.
func SuggestsOrder(name string) bool {
	if containsAny(LooseName(name), "order", "seq", "index", "position", "number", "stamp") {
		return true
	}
	words := wordsOf(name)
	return slices.Contains(words, "id") || slices.Contains(words, "row")
}

// containsAny reports whether text contains one of the substrings.
func containsAny(text string, substrings ...string) bool {
	return slices.ContainsFunc(substrings, func(s string) bool { return strings.Contains(text, s) })
}

// DescribesStudent reports whether the name of a column says that its dates belong to a student instead of an answer.
func DescribesStudent(name string) bool {
	loose := LooseName(name)
	return loose == "dob" ||
		containsAny(loose, "birth", "born", "geburt", "naissance", "nacimiento", "enrol", "regist", "signup", "joined", "login")
}

// MatchColumns returns the columns of a header that have one of the names, in the order of the names. It omits columns
// that occur more than once.
func MatchColumns(header []string, names ...string) (found []string) {
	for _, name := range names {
		column := firstColumn(header, []string{name})
		if column != "" && !slices.Contains(found, column) {
			found = append(found, column)
		}
	}
	return found
}

// ValueColumns returns the columns of a header that can be mapped. It omits JSON objects and repeated or empty names.
func ValueColumns(header []string) (columns []string) {
	count := map[string]int{}
	for _, name := range header {
		count[name]++
	}
	for _, name := range header {
		if strings.TrimSpace(name) != "" && count[name] == 1 && !isObject(name, header) {
			columns = append(columns, name)
		}
	}
	return columns
}
