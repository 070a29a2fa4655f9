package table

import (
	"context"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/value"
)

// Lookup has what a look-up file says of each item: its skills, its right answer, or both.
type Lookup struct {
	file string // name for messages
	take []string
	rows map[string]lookupRow // by item
}

type lookupRow struct{ skill, key string }

// has reports whether a column is taken from the file. A nil Lookup has none.
func (l *Lookup) has(column string) bool { return l != nil && slices.Contains(l.take, column) }

// find sets the values that are taken from the file. It returns false if the item is not in it.
func (l *Lookup) find(v *Values) bool {
	row, ok := l.rows[value.ID(v[FieldItem])]
	if row.skill != "" {
		v[FieldSkill] = row.skill
	}
	if row.key != "" {
		v[FieldKey] = row.key
	}
	return ok
}

// ReadLookup reads a look-up file. The first row of an item counts.
func ReadLookup(ctx context.Context, f File, s settings.Lookup, c settings.Columns) (*Lookup, error) {
	l := &Lookup{file: f.Name, take: s.Take, rows: map[string]lookupRow{}}
	var names [NumFields]string
	if names[FieldItem] = s.On; s.On == "" {
		names[FieldItem] = c.Item
	}
	if l.has(c.Skill) {
		names[FieldSkill] = c.Skill
	}
	if l.has(c.Correct.Equals) {
		names[FieldKey] = c.Correct.Equals
	}
	f.keys[FieldItem], f.keys[FieldSkill], f.keys[FieldKey] = "data.lookup.on", "data.lookup.take", "data.lookup.take"
	return l, f.scan(ctx, names, func(_ int64, v *Values) error {
		item := value.ID(v[FieldItem])
		if _, twice := l.rows[item]; !twice && !isMissing(c.Missing, item) {
			l.rows[strings.Clone(item)] = lookupRow{presentText(c.Missing, v[FieldSkill]), presentText(c.Missing, v[FieldKey])}
		}
		return nil
	})
}

// presentText returns a copy of a text; empty if it stands for a missing value.
func presentText(missing []string, text string) string {
	if text = strings.TrimSpace(text); isMissing(missing, text) {
		return ""
	}
	return strings.Clone(text)
}
