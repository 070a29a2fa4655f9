package decode

import (
	"fmt"
	"slices"
	"strconv"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// fieldKeys returns the job file keys that name the columns.
func (f *File) fieldKeys() [schema.NumFields]string {
	keys := schema.FieldKeys()
	for field, key := range f.Keys {
		if key != "" {
			keys[field] = key
		}
	}
	return keys
}

// bindTable resolves the column expressions for delimited text or a sheet. If the columns are named by position, header
// is the first data row.
func (f *File) bindTable(header []string, names [schema.NumFields]string) (*mapping, error) {
	keys := f.fieldKeys()
	if f.lacksHeader(header, names) {
		return f.bind(nil, names, func(field schema.Field, name string) ([]int, error) {
			return f.position(keys[field], name, len(header))
		})
	}
	m, err := f.bind(header, names, func(field schema.Field, name string) ([]int, error) {
		// DataShop repeats the skill column under one name. If the skill is mapped to that name alone, use all copies.
		isOnlySkillColumn := field == schema.FieldSkill && name == names[field]
		if isOnlySkillColumn && !f.Rules.Before(schema.FormRules) {
			if repeated := detect.RepeatedColumns(name, header); repeated != nil {
				return repeated, nil
			}
		}
		return f.locateColumn(keys[field], name, header)
	})
	if err != nil {
		return nil, err
	}
	m.allColumns = header
	return m, f.checkRowIsAnswer(header, names, m.places)
}

// lacksHeader reports whether the first row is data. That is the case if the mapping refers to columns by number, and
// the first row does not contain those numbers as column names.
func (f *File) lacksHeader(first []string, names [schema.NumFields]string) bool {
	own := f.ownNames(names)
	return detect.ArePositions(own) && !detect.HasNames(first, own)
}

// position returns the index of a column that is named by its 1-based position.
func (f *File) position(key, name string, width int) ([]int, error) {
	k, err := strconv.Atoi(name)
	if err != nil || k < 1 || k > width {
		text := phrase.NoColumn.Format(key) + fmt.Sprintf(": the first row has %d fields", width)
		return nil, &dataplane.InputError{File: f.Name, Column: name, Text: text}
	}
	return []int{k - 1}, nil
}

// locateColumn returns the index of a named column in delimited text or a sheet. The result is a slice with one
// element, as the locator type requires. The error for a missing column lists the header only if it looks like column
// names.
func (f *File) locateColumn(key, name string, header []string) ([]int, error) {
	k, err := f.findColumn(key, name, header)
	if k < 0 && !detect.AreNames(header) && detect.WideHint(header) == "" {
		advice := fmt.Sprintf("name each column by its position, 1 to %d", len(header))
		if f.SingleTable {
			advice = "insert a row with column names"
		}
		// The first row may hold student data, so this error does not list it.
		text := phrase.NoColumn.Format(key) + fmt.Sprintf(". The first row has %d fields, which do not look like column names. If the "+
			"file has no header, %s", len(header), advice)
		return nil, &dataplane.InputError{File: f.Name, Column: name, Text: text}
	}
	return []int{k}, err
}

// headerScorer returns a function that scores how likely a row is to be the header.
func (f *File) headerScorer(names [schema.NumFields]string) func(row []string) int {
	if f.onHeader != nil {
		return detect.IgnoringOutcomes(detect.GuessHeader)
	}
	names = f.allNames(names)
	score := func(row []string) int { return detect.ScoreHeader(row, names) }
	// A wide table may have only one mapped column. In a directory, the header decides whether a file is read at all.
	if schema.IsWide(names) || (f.member != nil && f.Rules.Before(schema.SourceRules)) {
		return score
	}
	return detect.IgnoringOutcomes(score)
}

// findColumn returns the index of name in header. If the name is missing, it returns −1 and an error. A name that occurs
// more than once is also an error. key is the job file key that names the column.
func (f *File) findColumn(key, name string, header []string) (int, error) {
	k := detect.MatchColumn(name, header)
	if k < 0 {
		available := slices.Concat(header, f.partitionsOutside(header).names)
		return k, detect.NoColumn(f.Name, key, name, available)
	}
	if detect.CountColumns(header[k], header) > 1 {
		return k, &dataplane.InputError{File: f.Name, Column: name, Text: "more than one column has this name, so it cannot be used for " + key}
	}
	return k, nil
}
