package detect

import (
	"slices"

	"cohort/dataplane/table/schema"
)

// IsSameColumn reports whether two names select the same column. If the header has neither, it compares the names.
func IsSameColumn(a, b string, header []string) bool {
	first := MatchColumn(a, header)
	second := MatchColumn(b, header)
	if first >= 0 || second >= 0 {
		return first == second
	}
	return LooseName(a) != "" && LooseName(a) == LooseName(b)
}

// ContainsColumn reports whether some column names include all columns of one of an expression's alternatives.
func ContainsColumn(names []string, expression string) bool {
	isMissing := func(operand string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return IsSameColumn(name, operand, nil) })
	}
	return slices.ContainsFunc(schema.Alternatives(expression), func(alternative string) bool {
		operands := slices.DeleteFunc(schema.OperandNames(alternative), func(name string) bool { return name == schema.ColumnRow })
		return len(operands) > 0 && !slices.ContainsFunc(operands, isMissing)
	})
}
