// Package schema names the fields of an event, and defines the column expressions and the versions of the reading rules.
package schema

import (
	"strings"

	"cohort/dataplane/settings"
)

// A Field is a part of an event that comes from one column.
type Field int

// The fields of an event. An optional field needs no column, and its values may be empty.
const (
	FieldStudent Field = iota
	FieldItem          // optional
	FieldSkill
	FieldCorrect
	FieldTime
	FieldID       // optional
	FieldElapsed  // optional
	FieldOrder    // optional
	FieldKey      // the answer key, which FieldCorrect is compared with; optional
	FieldUpdated  // when the record was changed; optional
	FieldTogether // the submission that the answer belongs to; optional
	FieldGroup    // the first of settings.MaxGroups group columns; optional

	FieldSkillName = FieldGroup + settings.MaxGroups   // optional
	FieldFilter    = FieldSkillName + 1                // the first of settings.MaxFilters columns that only filters read; optional
	FieldStatement = FieldFilter + settings.MaxFilters // the ID of an xAPI statement; optional

	FieldObjectType = FieldStatement + 1  // the objectType of an xAPI statement's object; optional
	FieldSite       = FieldObjectType + 1 // the homePage of an xAPI account; optional

	FieldFirstTry = FieldSite + 1     // optional
	FieldOptions  = FieldFirstTry + 1 // optional
	NumFields     = FieldOptions + 1
)

// Values holds the values of a row as text, indexed by Field. Sources with typed values write whole numbers in decimal,
// times as RFC 3339 in UTC (without a zone if they have none), and booleans as true or false. The same row therefore
// gives the same event from every kind of source. Multiple skills are separated by value.ListSeparator.
type Values [NumFields]string

// A Fault explains why a row is not a valid event. Its text is stored with the rejected rows, so it must not quote
// arbitrary values from the row: if columns are mixed up, any value may be a student's ID. The value is added only to
// errors that are not stored with those rows; see table.Mapper.explain.
type Fault struct {
	Column string // empty if the fault concerns the whole row
	Text   string
	// Stops is true if the fault must stop the reading of the file. Skipping such rows would lose data systematically,
	// such as all answers of one month.
	Stops bool
	// Missing is true if the record lacks the column, as opposed to having a value there that cannot be read.
	Missing bool
	// IsPlaceholder is true if the value stands for an unknown date. Such a row never stops the reading of a file.
	IsPlaceholder bool
}

// FieldKeys returns the keys of data.columns in a job file, by Field.
func FieldKeys() [NumFields]string {
	return [NumFields]string{
		"columns.student", "columns.item", "columns.skill", "columns.correct", "columns.time", "columns.id", "columns.elapsed", "columns.order",
		"columns.correct.equals", "columns.updated", "columns.together",
		"columns.groups[0]", "columns.groups[1]", "columns.groups[2]", "columns.groups[3]", "columns.skill_name",
		"filter[0]", "filter[1]", "filter[2]", "filter[3]", "the IDs of voided xAPI statements",
		"the object types of xAPI statements", "the sites of xAPI accounts", "columns.first_try", "columns.options",
	}
}

// ClipValue shortens a value for a message.
func ClipValue(s string) string {
	const maxBytes = 60
	if len(s) <= maxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxBytes], "") + "…"
}

// IsOptional reports whether a record may lack the field even though the field is mapped.
func IsOptional(f Field) bool {
	return f == FieldItem || f == FieldID || f == FieldElapsed || f == FieldOrder || f == FieldUpdated || f == FieldTogether || f >= FieldGroup
}

// NamedFields returns the fields that are mapped to a column.
func NamedFields(names [NumFields]string) []Field {
	fields := []Field{}
	for f, name := range names {
		if name != "" {
			fields = append(fields, Field(f))
		}
	}
	return fields
}

// Padding is the answer value that marks unused positions at the end of a padded sequence.
const Padding = "-1"

// IsListed reports whether a field holds a list in the "sequences" layout. The other fields hold one value per row.
func IsListed(f Field) bool {
	switch f {
	case FieldItem, FieldSkill, FieldCorrect, FieldTime, FieldElapsed, FieldKey, FieldTogether, FieldFirstTry, FieldOptions:
		return true
	case FieldStudent, FieldID, FieldOrder, FieldUpdated, FieldGroup, FieldSkillName, FieldFilter, FieldStatement, FieldObjectType, FieldSite, NumFields:
	}
	return false
}

// ColumnScan reads a column of a file from the start, and calls visit with each value until visit returns false.
type ColumnScan func(name string, visit func(text string) bool) error

// NamesOf returns the column expressions by Field. A field without a column has an empty name.
func NamesOf(c settings.Columns) [NumFields]string {
	names := [NumFields]string{
		FieldStudent: c.Student, FieldItem: c.Item, FieldSkill: c.Skill, FieldCorrect: c.Correct.Column, FieldTime: c.Time,
		FieldID: c.ID, FieldElapsed: c.Elapsed, FieldOrder: c.Order, FieldKey: c.Correct.Equals, FieldTogether: c.Together,
		FieldFirstTry: c.FirstTry.Column, FieldOptions: c.Options.Column,
	}
	copy(names[FieldGroup:FieldSkillName], c.Groups)
	names[FieldSkillName] = c.SkillName
	if c.Updated != settings.FirstRecord {
		names[FieldUpdated] = c.Updated
	}
	return names
}

// DecimalFault explains why a Kafka Connect decimal cannot be read, and how to fix it.
const DecimalFault = "a number that Kafka Connect has written as bytes in base64, and nothing says where its decimals begin: " +
	"set decimal.handling.mode to string (Debezium) or numeric.mapping to best_fit (JDBC)"
