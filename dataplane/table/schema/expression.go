package schema

import (
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/value"
)

// JoinOperator separates the operands of a column expression.
const JoinOperator = " + "

// Built-in columns that every file has.
const (
	ColumnFile = "$file" // the name of the file, without its directory and extensions
	ColumnRow  = "$row"  // a number that increases with each row
)

// Separators between the operands of an expression.
const (
	NameSeparator   = " / "
	TimeSeparator   = " "
	SkillsSeparator = value.ListSeparator
)

// IsBuiltIn reports whether a column is $file or $row, which are not stored in the rows.
func IsBuiltIn(name string) bool { return name == ColumnFile || name == ColumnRow }

// IsVirtual reports whether cohort supplies a column, so that it does not appear in a header.
func IsVirtual(name string) bool { return IsBuiltIn(name) || IsWideName(name) }

// OperandNames returns the names in the expressions.
func OperandNames(expressions ...string) (names []string) {
	for _, e := range expressions {
		if e == "" {
			continue
		}
		for _, alternative := range Alternatives(e) {
			names = append(names, strings.Split(alternative, JoinOperator)...)
		}
	}
	return names
}

// IsWideName reports whether name is $question or $score, the virtual columns of the "wide" layout.
func IsWideName(name string) bool {
	return name == settings.QuestionColumn || name == settings.ScoreColumn
}

// IsWide reports whether the columns use the "wide" layout.
func IsWide(names [NumFields]string) bool {
	return slices.ContainsFunc(OperandNames(names[:]...), IsWideName)
}

// UnmaskedIDAdvice says how to correct an answer ID that contains the student's column. Without id_unique, the equal IDs of different
// students would look like merged accounts.
const UnmaskedIDAdvice = `Remove that column from data.columns.id, because an answer is always identified together with its student, ` +
	`and set "data.columns.id_unique: false". If no column remains, remove data.columns.id instead`
