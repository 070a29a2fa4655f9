package table

import (
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// IsMissing reports whether text marks a missing value. The markers are those in data.columns.missing or, by default,
// those of value.Missing.
func (m *Mapper) IsMissing(text string) bool { return value.MissingIn(m.c.Missing, text) }

// RecordRules returns the mapper's rules for decode.BindRecords.
func (m *Mapper) RecordRules() decode.RecordRules {
	return decode.RecordRules{Rules: m.Rules, Missing: m.c.Missing}
}

// isGap reports whether a cell is empty or, from schema.MarkerRules on, another missing value.
func (m *Mapper) isGap(cell string) bool {
	cell = strings.TrimSpace(cell)
	return cell == "" || (!m.Rules.Before(schema.MarkerRules) && m.IsMissing(cell))
}

// keepMarkerAdvice is advice for users whose data has a real name, such as NA, that was read as a missing value.
const keepMarkerAdvice = `data.columns.missing: [""] makes it a name`

// emptyFault returns the fault for a missing required value.
func (m *Mapper) emptyFault(f schema.Field, name string) *schema.Fault {
	if marker := m.markers[f]; marker != "" && !m.Rules.Before(schema.TimeRules) {
		return m.fault(f, "%s: %q stands for a missing value, and %s", phrase.Empty.Format(name), marker, keepMarkerAdvice)
	}
	return m.fault(f, "%s", phrase.Empty.Format(name))
}

// noteUnskilled records the missing-value marker that left the last row without a skill.
func (m *Mapper) noteUnskilled() {
	const maxMarkers = 3
	marker := m.markers[schema.FieldSkill]
	if marker != "" && len(m.unskilled) < maxMarkers && !slices.Contains(m.unskilled, marker) {
		m.unskilled = append(m.unskilled, strings.Clone(marker))
	}
}

// ExplainUnskilled returns a message that lists the values that were read as missing skills, and explains how to keep
// them. It returns "" if there were none.
func (m *Mapper) ExplainUnskilled() string {
	if len(m.unskilled) == 0 {
		return ""
	}
	quoted := make([]string, len(m.unskilled))
	for k, text := range m.unskilled {
		quoted[k] = fmt.Sprintf("%q", text)
	}
	return strings.Join(quoted, " and ") + " stands for a missing value, and " + keepMarkerAdvice
}
