package schema

import (
	"slices"
	"strings"
)

// OrOperator separates the alternatives of a column expression, such as "mbox || site + name". The value is that of the
// first alternative whose columns all have a value. It requires IdentityRules.
const OrOperator = " || "

// HasAlternatives reports whether an expression contains OrOperator.
func HasAlternatives(expression string) bool { return strings.Contains(expression, OrOperator) }

// Alternatives returns the non-empty alternatives of an expression.
func Alternatives(expression string) []string {
	return slices.DeleteFunc(strings.Split(expression, OrOperator), func(alternative string) bool { return alternative == "" })
}

// OrEmpty returns an expression for a column that a file may lack. Its last alternative is empty.
func OrEmpty(column string) string { return column + OrOperator }

// MayBeAbsent reports whether an expression has the form that OrEmpty returns.
func MayBeAbsent(expression string) bool { return strings.HasSuffix(expression, OrOperator) }
