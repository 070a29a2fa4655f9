package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const root = "../.."

// isBuildOutput reports whether d is a directory that other suites rewrite while these tests run.
func isBuildOutput(d fs.DirEntry) bool {
	return d.IsDir() && (d.Name() == "bin" || d.Name() == "node_modules" || d.Name() == ".cohort")
}

// sources calls visit for each non-test Go file of the repository, outside hidden directories.
func sources(t *testing.T, visit func(path string, set *token.FileSet, f *ast.File)) {
	t.Helper()
	goFiles(t, false, visit)
}

// goFiles calls visit for each _test.go file if tests is set, and otherwise for each non-test Go file.
func goFiles(t *testing.T, tests bool, visit func(path string, set *token.FileSet, f *ast.File)) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if isBuildOutput(d) || d.IsDir() && strings.HasPrefix(d.Name(), ".") && path != root {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") != tests {
			return nil
		}
		f, err := parseOnce(path)
		if err != nil {
			return err
		}
		visit(strings.TrimPrefix(filepath.ToSlash(path), root+"/"), fileSet, f)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

var (
	fileSet = token.NewFileSet()
	parsers sync.Map // by path; see parseOnce
)

// parseOnce returns a file's syntax tree. All tests share it, so they must not change it.
func parseOnce(path string) (*ast.File, error) {
	parse := sync.OnceValues(func() (*ast.File, error) { return parser.ParseFile(fileSet, path, nil, 0) })
	first, _ := parsers.LoadOrStore(path, parse)
	return first.(func() (*ast.File, error))()
}

// Only the packages listed below may create listeners; all others must take a listener from their caller. That way,
// each address is validated once, and simulations can inject their own listeners.
func TestLint_OnlyListedPackagesCreateListeners(t *testing.T) {
	t.Parallel()
	wiring := []string{
		"coordinator", "worker", "cli/node", "cli/signin", "bench/chaos",
		"worker/train/traintest", "dataplane/source/servers", "dataplane/support/porttest",
	}
	seen := 0
	sources(t, func(path string, set *token.FileSet, f *ast.File) {
		ast.Inspect(f, func(n ast.Node) bool {
			call, ok := n.(*ast.SelectorExpr)
			if !ok || !strings.HasPrefix(call.Sel.Name, "Listen") || call.Sel.Name == "Listener" {
				return true
			}
			if x, ok := call.X.(*ast.Ident); ok && (x.Name == "net" || x.Name == "http" || x.Name == "tls") {
				seen++
				if !slices.Contains(wiring, filepath.ToSlash(filepath.Dir(path))) {
					t.Errorf("%s: %s.%s outside node wiring: take a listener from the caller", set.Position(n.Pos()), x.Name, call.Sel.Name)
				}
			}
			return true
		})
	})
	if seen == 0 {
		t.Error("no listener found at all: this test looks at the wrong files")
	}
}

// Library code returns errors. It does not call os.Exit or log.Fatal.
func TestLint_OnlyPackageMainCallsExit(t *testing.T) {
	t.Parallel()
	sources(t, func(path string, set *token.FileSet, f *ast.File) {
		if f.Name.Name == "main" {
			return
		}
		ast.Inspect(f, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := s.X.(*ast.Ident); ok && (x.Name == "os" && s.Sel.Name == "Exit" || x.Name == "log" && strings.HasPrefix(s.Sel.Name, "Fatal")) {
					t.Errorf("%s: %s.%s outside main: return an error", set.Position(n.Pos()), x.Name, s.Sel.Name)
				}
			}
			return true
		})
	})
}

// The package bench/chaos starts real processes, which would inherit the address and the login of the user's cluster.
func TestLint_TestsIsolateEnvironmentBeforeStartingProcesses(t *testing.T) {
	t.Parallel()
	startsProcesses := map[string]bool{"bench/chaos": true}
	isolates := map[string]bool{}
	goFiles(t, true, func(path string, _ *token.FileSet, f *ast.File) {
		for _, spec := range f.Imports {
			switch spec.Path.Value {
			case `"cohort/bench/chaos"`:
				startsProcesses[filepath.Dir(path)] = true
			case `"cohort/dataplane/support/envtest"`:
				isolates[filepath.Dir(path)] = true
			}
		}
	})
	for dir := range startsProcesses {
		if !isolates[dir] {
			t.Errorf("%s starts processes: call envtest.Isolate in its TestMain", dir)
		}
	}
}

func TestRepository_HasOnlyListedTopLevelEntries(t *testing.T) {
	t.Parallel()
	want := []string{"Makefile", "README.md", "bench", "cli", "coordinator", "dataplane", "dkt", "go.mod", "go.sum", "kernels", "worker"}
	entries, err := filepath.Glob(filepath.Join(root, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		name := filepath.Base(e)
		if !strings.HasPrefix(name, ".") && name != "bin" && !strings.HasPrefix(name, "coverage.") && !slices.Contains(want, name) {
			t.Errorf("%s is not of the fixed top level %v", name, want)
		}
	}
}
