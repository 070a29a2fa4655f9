package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// The standard parser rejects days, and so do the flag and YAML libraries that call it.
func TestLint_EveryDurationAcceptsDays(t *testing.T) {
	t.Parallel()
	parsers := []string{"time.ParseDuration", "flag.Duration", "flag.DurationVar"}
	sources(t, func(path string, set *token.FileSet, f *ast.File) {
		isBenchmarkTool := strings.HasPrefix(path, "bench/") && f.Name.Name == "main"
		if isBenchmarkTool || strings.HasPrefix(path, "dataplane/support/duration/") {
			return
		}
		for node := range ast.Preorder(f) {
			rejectsDays := false
			switch n := node.(type) {
			case *ast.SelectorExpr:
				rejectsDays = slices.Contains(parsers, types.ExprString(n))
			case *ast.Field:
				isKey := n.Tag != nil && strings.Contains(n.Tag.Value, "yaml:")
				rejectsDays = isKey && strings.HasSuffix(types.ExprString(n.Type), "time.Duration")
			}
			if rejectsDays {
				t.Errorf("%s: this duration rejects days: read a string, and call duration.Parse", set.Position(node.Pos()))
			}
		}
	})
}
