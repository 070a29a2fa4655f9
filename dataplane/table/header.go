package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// FieldKeys returns the keys of the job file that name the columns.
func (f *File) fieldKeys() [NumFields]string {
	keys := FieldKeys()
	for field, key := range f.keys {
		if key != "" {
			keys[field] = key
		}
	}
	return keys
}

// bindTable resolves the expressions for a text or a sheet. If its columns are named by position, header is its first row.
func (f *File) bindTable(header []string, names [NumFields]string) (*mapping, error) {
	keys := f.fieldKeys()
	if f.lacksHeader(header, names) {
		return f.bind(nil, names, func(field Field, name string) ([]int, error) { return f.position(keys[field], name, len(header)) })
	}
	m, err := f.bind(header, names, func(field Field, name string) ([]int, error) {
		if field == FieldSkill && name == names[field] && !f.Plain && repeatedColumns(name, header) != nil {
			return repeatedColumns(name, header), nil
		}
		return f.locateColumn(keys[field], name, header)
	})
	if err != nil {
		return nil, err
	}
	return m, f.checkRowIsAnswer(header, names, m.places)
}

// lacksHeader reports whether the columns are named by numbers that the first row does not have.
func (f *File) lacksHeader(first []string, names [NumFields]string) bool {
	own := f.ownNames(names)
	return arePositions(own) && !hasNames(first, own)
}

// position returns the index of a column that is named by its position, from 1 on.
func (f *File) position(key, name string, width int) ([]int, error) {
	k, err := strconv.Atoi(name)
	if err != nil || k < 1 || k > width {
		return nil, &dataplane.InputError{File: f.Name, Column: name, Text: fmt.Sprintf("no such column, for %s: the first row has %d fields", key, width)}
	}
	return []int{k - 1}, nil
}

// locateColumn returns the index of a column of a text or a sheet.
func (f *File) locateColumn(key, name string, header []string) ([]int, error) {
	k, err := f.findColumn(key, name, header)
	if k < 0 && !areNames(header) && wideHint(header) == "" {
		return nil, &dataplane.InputError{File: f.Name, Column: name, Text: fmt.Sprintf(
			"no such column, for %s. The first row has %d fields, which do not look like column names. If the "+
				"file has no header, name each column by its position, 1 to %[2]d", key, len(header))}
	}
	return []int{k}, err
}

// arePositions reports whether all columns are named by numbers.
func arePositions(names [NumFields]string) bool {
	found := false
	for _, name := range names {
		for part := range strings.SplitSeq(name, joinOperator) {
			if _, err := strconv.Atoi(part); err != nil && name != "" {
				return false
			}
			found = found || name != ""
		}
	}
	return found
}

// hasNames reports whether a row has all the names.
func hasNames(row []string, names [NumFields]string) bool {
	for _, name := range names {
		for part := range strings.SplitSeq(name, joinOperator) {
			if part != "" && !isVirtual(part) && matchColumn(name, row) < 0 && matchColumn(part, row) < 0 {
				return false
			}
		}
	}
	return true
}

// headerScorer returns a function that says how well a row does as the header.
func (f *File) headerScorer(names [NumFields]string) func(row []string) int {
	if f.header != nil {
		return guessHeader
	}
	names = f.allNames(names)
	return func(row []string) int { return scoreHeader(row, names) }
}

// columnScore is what each named column adds to the score of a header. No row has as many fields.
const columnScore = 1 << 20

// scoreHeader says how well a row does as the header: by how many of the columns it names, and then
// by its number of fields.
func scoreHeader(row []string, names [NumFields]string) int {
	score := 0
	if arePositions(names) && !hasNames(row, names) {
		return min(len(row), columnScore-1)
	}
	if hasNames(row, names) && !isWide(names) {
		return math.MaxInt // further headers may stand below, with more columns
	}
	for _, name := range operandNames(names[:]...) {
		if matchColumn(name, row) >= 0 {
			score += columnScore
		}
	}
	if isWide(names) && len(findQuestions(row)) > 0 {
		score += columnScore
	}
	return score + min(len(row), columnScore-1)
}

// areNames reports whether a first row consists of column names, so that an error may list them. If
// a file has no header, its first row has student data instead. Such a row has a digit somewhere,
// at least in its time, or an empty cell. The first name may be empty, since pandas and R write
// none for the column of row numbers.
func areNames(row []string) bool {
	for k, cell := range row {
		if strings.ContainsFunc(cell, unicode.IsDigit) || k > 0 && value.Missing(cell) {
			return false
		}
	}
	return true
}

// findColumn returns the index of a name in all. It returns an error if the name is missing (and
// −1) or occurs more than once.
func (f *File) findColumn(field, name string, all []string) (int, error) {
	k := matchColumn(name, all)
	if k < 0 {
		return k, noColumn(f.Name, field, name, slices.Concat(all, f.partitionsOutside(all).names))
	}
	if countColumns(all[k], all) > 1 {
		return k, &dataplane.InputError{File: f.Name, Column: name, Text: "more than one column has this name, so it cannot be used for " + field}
	}
	return k, nil
}

// matchColumn returns the index of the column that a name means; −1: there is none. If none has
// just this name, it is the one that differs only in letter case, spaces or punctuation: R makes
// Anon.Student.Id of "Anon Student Id".
func matchColumn(name string, all []string) int {
	name = value.Name(name)
	for k := range all {
		if value.Name(all[k]) == name {
			return k
		}
	}
	found := -1
	for k := range all {
		if len(looseName(name)) == 0 || looseName(all[k]) != looseName(name) {
			continue
		}
		if found >= 0 {
			return -1 // two such columns: the job file has to name one
		}
		found = k
	}
	return found
}

// countColumns returns how many columns have a name.
func countColumns(name string, all []string) int {
	n := 0
	for _, a := range all {
		if value.Name(a) == value.Name(name) {
			n++
		}
	}
	return n
}

// looseName returns the letters and digits of a name in lower case.
func looseName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, value.Name(name))
}

// noColumn returns the error for a column that a file does not have. all has the columns that it
// has.
func noColumn(file, field, name string, all []string) error {
	text := fmt.Sprintf("no such column, for %s", field)
	if near := NearestName(name, all); near != "" {
		text += fmt.Sprintf("; did you mean %q?", near)
	}
	if hint := wideHint(all); hint != "" {
		text += "; " + hint
	}
	return &dataplane.InputError{File: file, Column: name, Text: EndSentence(text) + OptionalHint(field) + " The file has " + strings.Join(all, ", ")}
}

// OptionalHint returns a sentence, with a leading space, that says how to do without the column of a key of FieldKeys. It is
// empty for all keys but the item's.
func OptionalHint(key string) string {
	if key != FieldKeys()[FieldItem] {
		return ""
	}
	return ` If the log names only skills, set data.columns.item: "".`
}

// IsMissingItem reports whether an error says that a file has no item column.
func IsMissingItem(err *dataplane.InputError) bool {
	return strings.HasPrefix(err.Text, "no such column, for "+FieldKeys()[FieldItem])
}

// EndSentence adds a full stop, unless the text ends in a question mark.
func EndSentence(text string) string {
	if strings.HasSuffix(text, "?") {
		return text
	}
	return text + "."
}

// NearestName returns the name that is most likely meant: the nearest one whose edit distance is at
// most about a third of the length. It is empty if there is none.
func NearestName(name string, all []string) string {
	best, least := "", len(name)/3+2
	for _, a := range all {
		if d := editDistance(strings.ToLower(name), strings.ToLower(a)); d < least {
			best, least = a, d
		}
	}
	return best
}

// editDistance returns the Levenshtein distance of two texts, in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		left := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			left, row[j+1] = row[j+1], min(left+cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
