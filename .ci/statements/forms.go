package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// form is a kind of dense statement. The text of a forbidden form says what to write instead.
type form string

const (
	parallelAssignment form = "parallel assignment" // allowed, for swaps and for pairs such as lo, hi
	longAssignment     form = "parallel assignment of three or more values: write one statement for each"
	assignmentInHeader form = "assignment in an if header: move it before the if, unless it sets an error"
	mixedCondition     form = "a || b && c: add parentheses, or name the conditions"
)

type finding struct {
	form form
	at   token.Pos
}

// findForms returns the dense statements of a file.
func findForms(file *ast.File) (all []finding) {
	for node := range ast.Preorder(file) {
		for _, f := range formsOf(node) {
			all = append(all, finding{f, node.Pos()})
		}
	}
	return all
}

func formsOf(node ast.Node) []form {
	switch n := node.(type) {
	case *ast.AssignStmt:
		if len(n.Rhs) > 2 {
			return []form{parallelAssignment, longAssignment}
		}
		if len(n.Rhs) == 2 {
			return []form{parallelAssignment}
		}
	case *ast.IfStmt:
		if changesVariable(n.Init) {
			return []form{assignmentInHeader}
		}
	case *ast.BinaryExpr:
		if n.Op == token.LOR && (isConjunction(n.X) || isConjunction(n.Y)) {
			return []form{mixedCondition}
		}
	}
	return nil
}

// changesVariable reports whether a statement changes existing variables without setting an error.
func changesVariable(statement ast.Stmt) bool {
	switch s := statement.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE && !slices.ContainsFunc(s.Lhs, isNamedLikeError)
	}
	return false
}

// isNamedLikeError judges by the name, because type-checking the repository would make the check slow.
func isNamedLikeError(e ast.Expr) bool {
	return strings.HasSuffix(strings.ToLower(types.ExprString(e)), "err")
}

func isConjunction(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}
