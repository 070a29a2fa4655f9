package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
	"testing"
)

// An assertion that limits wall-clock time fails on a busy machine, so this test forbids it. It looks for test
// functions that do not use simulated time, and that call t.Error if time.Since exceeds a value. Lower limits are
// allowed, and so are deadlines that call t.Fatal to end a hang. Helper functions are not checked.
func TestLint_TestsDoNotAssertOnWallClockTime(t *testing.T) {
	t.Parallel()
	goFiles(t, true, func(_ string, set *token.FileSet, f *ast.File) {
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return strings.HasPrefix(n.Name.Name, "Test") && !calls(n, "synctest.Test") && !calls(n, "inSimulatedTime")
			case *ast.IfStmt:
				if limitsElapsedTime(n) && (calls(n.Body, "t.Error") || calls(n.Body, "t.Errorf")) {
					t.Errorf("%s: limit on wall-clock time: use testing/synctest, a count of work or a benchmark", set.Position(n.Pos()))
				}
			}
			return true
		})
	})
}

// limitsElapsedTime matches "if time.Since(x) > y" and "if d := time.Since(x); d > y".
func limitsElapsedTime(s *ast.IfStmt) bool {
	variable := ""
	if a, ok := s.Init.(*ast.AssignStmt); ok && isCall(a.Rhs[0], "time.Since") {
		variable = types.ExprString(a.Lhs[0])
	}
	for n := range ast.Preorder(s.Cond) {
		if b, ok := n.(*ast.BinaryExpr); ok && (b.Op == token.GTR || b.Op == token.GEQ) {
			if isCall(b.X, "time.Since") || types.ExprString(b.X) == variable {
				return true
			}
		}
	}
	return false
}

// calls reports whether tree contains a call of the named function.
func calls(tree ast.Node, name string) bool {
	for n := range ast.Preorder(tree) {
		if isCall(n, name) {
			return true
		}
	}
	return false
}

func isCall(n ast.Node, name string) bool {
	call, ok := n.(*ast.CallExpr)
	return ok && types.ExprString(call.Fun) == name
}
