package main

import (
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/dataplane/featurelevel"
)

// oldLevelReaders lists the files and directories that may know the levels up to featurelevel.Oldest, each with its reason.
var oldLevelReaders = map[string]string{
	"coordinator/cluster/state/":              "old logs must replay to the same hash",
	"coordinator/cluster/feedrule/":           "Apply chooses a model's current dataset by these rules",
	"coordinator/cluster/memory/":             "Apply uses the estimates of memory",
	"coordinator/stagekind/":                  "the levels number the versions of each stage",
	"coordinator/wire/number.go":              "the table of commands describes old logs",
	"coordinator/wire/version.go":             "the oldest stored stages and workers have no version",
	"coordinator/wire/starter.go":             "an old evaluation against the starter model was judged by other gates",
	"coordinator/wire/newer_model.go":         "Apply stores the texts of an old evaluation's gates",
	"coordinator/experiments/runs/best.go":    "an old job's validation AUC omits the item corrections",
	"coordinator/wire/gpu.go":                 "Apply asks which workers can run a stage that has crashed a worker",
	"coordinator/scheduler/expand/reading.go": "old certificates do not name their reading rules",
	"dataplane/table/schema/rules.go":         "it names the reading rules that extractions store",
	"worker/extract/levels.go":                "the comparison of reading rules runs earlier versions of the stage",
	"worker/extract/rules_change.go":          "it compares an extraction's reading rules with the current rules",
	"worker/stage/compare.go":                 "it explains why the reproduction of an old dataset differs",
	"worker/stage/validate_rewrite.go":        "it rewrites an old extraction in that extraction's order",
}

// A cluster never runs below featurelevel.Oldest, so code that asks for such a level is dead.
func TestLint_OnlyReadersOfStoredDataKnowOldLevels(t *testing.T) {
	t.Parallel()
	levels := levelConstants(t)
	isUsed := map[string]bool{}
	sources(t, func(path string, set *token.FileSet, f *ast.File) {
		reader := findOldLevelReader(path)
		ast.Inspect(f, func(n ast.Node) bool {
			if !namesOldLevel(n, levels) {
				return true
			}
			isUsed[reader] = true
			if reader == "" {
				t.Errorf("%s: every running cluster has this level: delete the check, and the code for lower levels", set.Position(n.Pos()))
			}
			return true
		})
	})
	for reader := range oldLevelReaders {
		if !isUsed[reader] {
			t.Errorf("%s knows no old level: remove it from oldLevelReaders", reader)
		}
	}
}

func findOldLevelReader(path string) string {
	for reader := range oldLevelReaders {
		if strings.HasPrefix(path, reader) {
			return reader
		}
	}
	return ""
}

// levelConstants returns the level of each feature by its name.
func levelConstants(t *testing.T) map[string]int {
	t.Helper()
	f, err := parseOnce(filepath.Join(root, "dataplane/featurelevel/featurelevel.go"))
	if err != nil {
		t.Fatal(err)
	}
	levels := map[string]int{}
	ast.Inspect(f, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			levels[spec.Names[0].Name] = literalLevel(spec.Values[0])
		}
		return true
	})
	return levels
}

// literalLevel returns the value of an integer literal, and otherwise 0.
func literalLevel(e ast.Expr) int {
	literal, ok := e.(*ast.BasicLit)
	if !ok {
		return 0
	}
	level, _ := strconv.Atoi(literal.Value) // other literals count as 0
	return level
}

// namesOldLevel reports whether n is the constant of an old level, the level of a command, or a comparison of a level with an old
// level's number. The level of a new cluster does not count.
func namesOldLevel(n ast.Node, levels map[string]int) bool {
	isOld := func(level int) bool { return level > featurelevel.Initial && level <= featurelevel.Oldest }
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if lastName(n.X) == "featurelevel" {
			return isOld(levels[n.Sel.Name])
		}
		return n.Sel.Name == "Level" && strings.HasPrefix(lastName(n.X), "Cmd")
	case *ast.BinaryExpr:
		isLevel := slices.Contains([]string{"level", "Level", "CodeLevel"}, lastName(n.X))
		return isLevel && isOld(literalLevel(n.Y))
	}
	return false
}

// lastName returns c for the expressions c, a.b.c and a.b.c().
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		return lastName(e.Fun)
	}
	return ""
}

func TestLint_NothingIsDeprecated(t *testing.T) {
	t.Parallel()
	sources(t, func(path string, _ *token.FileSet, _ *ast.File) {
		text, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), "Deprecated"+":") {
			t.Errorf("%s has a deprecated declaration: delete it, and change its callers", path)
		}
	})
}
