package table

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Lookup holds the contents of a look-up file: the skills, skill names and answer keys of items.
type Lookup struct {
	file  string // the file's name, for messages
	take  []string
	rows  map[string]lookupRow // keyed by item; nil if the file has one row per skill
	named []lookupRow          // skill names from a file with one row per skill, or from items with several rows
}

type lookupRow struct {
	skill, key, name string
	otherSkills      []string // skills from the item's additional rows
}

// skillNames returns the rows that give a skill a display name. l may be nil.
func (l *Lookup) skillNames() []lookupRow {
	if l == nil {
		return nil
	}
	return l.named
}

// has reports whether a column comes from the look-up file. It returns false if l is nil.
func (l *Lookup) has(column string) bool { return l != nil && slices.Contains(l.take, column) }

// find looks up the row's item, and copies its skill, answer key and skill name into v. If the lookup file has several
// rows for the item, more holds the skills of the other rows. ok is false if the item is not in the file. A file with
// one row per skill lists no items, so ok is then always true.
func (l *Lookup) find(v *schema.Values) (more []string, ok bool) {
	row, ok := l.rows[value.ID(v[schema.FieldItem])]
	if row.skill != "" {
		v[schema.FieldSkill] = row.skill
	}
	if row.key != "" {
		v[schema.FieldKey] = row.key
	}
	if row.name != "" {
		v[schema.FieldSkillName] = row.name
	}
	return row.otherSkills, ok || l.rows == nil
}

// addLookupSkills adds the skills from the item's other lookup-file rows to the current event's skills.
func (m *Mapper) addLookupSkills(more []string) {
	m.addForm("items with several rows in the lookup file have several skills")
	merged := slices.Clone(m.skills)
	for _, text := range more {
		_ = m.splitSkills(text) // splitSkills fails only under rules older than schema.FormRules
		for _, skill := range m.skills {
			if !slices.Contains(merged, skill) {
				merged = append(merged, skill)
			}
		}
	}
	m.skills = merged
}

// addRow merges another lookup-file row into an item's existing entry. It returns false if they have different answer
// keys.
func (l *Lookup) addRow(item string, row lookupRow) bool {
	entry := l.rows[item]
	bothHaveKeys := entry.key != "" && row.key != ""
	if bothHaveKeys && !strings.EqualFold(value.ID(entry.key), value.ID(row.key)) {
		return false
	}
	entry.key = cmp.Or(entry.key, row.key)

	switch {
	case row.skill == "": // no skill to add
	case entry.skill == "":
		entry.skill = row.skill
		entry.name = cmp.Or(row.name, entry.name)
	case value.ID(row.skill) != value.ID(entry.skill) && !slices.Contains(entry.otherSkills, row.skill):
		// One name cannot stand for several skills, so the names move to l.named.
		l.named = append(l.named, entry, row)
		entry.otherSkills = append(entry.otherSkills, row.skill)
		entry.name = ""
	}
	l.rows[strings.Clone(item)] = entry
	return true
}

// ReadLookup reads a look-up file. If an item has several rows, it gets the skills from all of them. Before
// schema.CheckedRules, only its first row counts.
func ReadLookup(ctx context.Context, f decode.File, s settings.Lookup, c settings.Columns) (*Lookup, error) {
	l := &Lookup{file: f.Name, take: s.Take, rows: map[string]lookupRow{}}
	// FieldItem holds the join key. The key is an item, or a skill if the file has one row per skill.
	var names [schema.NumFields]string
	names[schema.FieldItem] = cmp.Or(s.On, c.Item)
	if s.IsBySkill(c) {
		l.rows = nil
		names[schema.FieldItem] = cmp.Or(s.On, c.Skill)
	}
	if l.has(c.SkillName) {
		names[schema.FieldSkillName] = c.SkillName
		f.Keys[schema.FieldSkillName] = "data.lookup.take"
	}
	if l.has(c.Skill) {
		names[schema.FieldSkill] = c.Skill
	}
	if l.has(c.Correct.Equals) {
		names[schema.FieldKey] = c.Correct.Equals
	}
	f.Missing = c.Missing
	f.Keys[schema.FieldItem] = "data.lookup.on"
	f.Keys[schema.FieldSkill] = "data.lookup.take"
	f.Keys[schema.FieldKey] = "data.lookup.take"

	err := f.Scan(ctx, names, func(number int64, v *schema.Values) error {
		item := value.ID(v[schema.FieldItem])
		row := lookupRow{
			skill: presentText(c.Missing, v[schema.FieldSkill]),
			key:   presentText(c.Missing, v[schema.FieldKey]),
			name:  strings.Clone(v[schema.FieldSkillName]),
		}
		_, isRepeated := l.rows[item]
		switch {
		case value.MissingIn(c.Missing, item), isRepeated && f.Rules.Before(schema.CheckedRules): // ignore the row
		case isRepeated:
			if merged := l.addRow(item, row); !merged {
				return &dataplane.InputError{
					File: f.Name, Row: number, Column: c.Correct.Equals,
					Text: "the item has several rows with different answer keys: keep one answer key per item",
				}
			}
		case l.rows == nil: // the file has one row per skill, so item is a skill
			l.named = append(l.named, lookupRow{skill: strings.Clone(item), name: row.name})
		default:
			l.rows[strings.Clone(item)] = row
		}
		return nil
	})
	return l, err
}

// presentText returns a trimmed copy of text, or "" if text marks a missing value.
func presentText(missing []string, text string) string {
	text = strings.TrimSpace(text)
	if value.MissingIn(missing, text) {
		return ""
	}
	return strings.Clone(text)
}
