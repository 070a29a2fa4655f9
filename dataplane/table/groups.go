package table

import (
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// maxGroupValue is the maximum length of a group value in bytes. Longer values are truncated.
const maxGroupValue = 200

// groupCells remembers the group columns of the previous row, because consecutive rows mostly have the same values.
type groupCells struct {
	cells, values [settings.MaxGroups]string // for each group column, the previous row's raw cell and its normalized value
	hadValue      [settings.MaxGroups]bool   // whether any row so far had a value
	joined        string
}

// groupsOf returns the value of Event.Groups for a row. It normalises only the cells that differ from the previous row.
// It never rejects a value, so that group columns do not change which rows are kept.
func (m *Mapper) groupsOf(v *schema.Values) string {
	g := &m.groups
	changed := false
	for k := range m.c.Groups {
		cell := v[schema.FieldGroup+schema.Field(k)]
		if cell == g.cells[k] {
			continue
		}
		changed = true
		g.cells[k] = strings.Clone(cell)
		g.values[k] = m.groupValue(g.cells[k])
		g.hadValue[k] = g.hadValue[k] || g.values[k] != ""
	}
	if changed {
		g.joined = dataplane.JoinGroups(g.values[:])
	}
	return g.joined
}

// groupValue normalizes a cell of a group column. 7.0 becomes 7, because pandas writes an integer column with missing
// values as floats.
func (m *Mapper) groupValue(cell string) string {
	text := strings.ToValidUTF8(cell, "\ufffd")
	text = strings.ReplaceAll(text, dataplane.GroupSeparator, " ")
	text = value.Name(text)
	if m.IsMissing(text) {
		return ""
	}
	if len(text) > maxGroupValue {
		text = strings.ToValidUTF8(text[:maxGroupValue], "")
	}
	return value.WithoutDecimals(text)
}

// EmptyGroups returns the group columns that had no value in any row that was kept. In JSON and Avro, a misspelled
// column name gives an empty column instead of an error.
func (m *Mapper) EmptyGroups() (columns []string) {
	for k, name := range m.c.Groups {
		if !m.groups.hadValue[k] {
			columns = append(columns, name)
		}
	}
	return columns
}
