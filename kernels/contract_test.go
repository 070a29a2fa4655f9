package kernels

import (
	"bufio"
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cohort/dataplane/support/tiertest"
)

// exact returns the packages that must give bit-identical results on every machine, with their Go files. These are all
// packages under kernels and dkt, except dkt/graph and commands.
func exact(t *testing.T) map[string][]string {
	t.Helper()
	packages := map[string][]string{}
	for _, top := range []string{"kernels", "dkt"} {
		err := filepath.WalkDir(filepath.Join("..", top), func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.PackageClauseOnly)
			if err != nil {
				return err
			}
			dir := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(path)), "../")
			if f.Name.Name != "main" && dir != "dkt/graph" {
				packages[dir] = append(packages[dir], path)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range []string{"kernels", "kernels/cpu", "dkt", "dkt/metric", "dkt/sequence"} {
		if len(packages[p]) == 0 {
			t.Fatalf("no files of %s found: this test looks in the wrong place", p)
		}
	}
	return packages
}

// portableMath are the functions and constants of package math that give the
// same bits on every machine.
var portableMath = []string{
	"Sqrt", "FMA", "Abs", "Floor", "Trunc", "Copysign", "Float32bits", "Float32frombits", "Float64bits",
	"Float64frombits", "Inf", "NaN", "IsNaN", "IsInf", "MaxFloat32", "MaxFloat64", "MaxInt64", "MaxInt32", "MaxUint32", "Sqrt2", "Pi", "Ln2",
}

// barred lists the packages that must not be imported, because their results are not reproducible bit for bit.
var barred = []string{"math/cmplx", "math/rand", "math/rand/v2", "crypto/rand"}

func TestKernels_CallOnlyPortableMathFunctions(t *testing.T) {
	used := 0
	for _, files := range exact(t) {
		for _, path := range files {
			n, faults := mathFaults(t, path, nil)
			used += n
			for _, fault := range faults {
				t.Error(fault)
			}
		}
	}
	if used == 0 {
		t.Error("no use of math found: this test looks at the wrong files")
	}
}

func TestMathLint_DetectsEveryFormOfCall(t *testing.T) {
	for source, want := range map[string]int{
		`import "math"; var x = math.Sqrt(2)`:                       0,
		`import "math"; var x = math.Exp(2)`:                        1,
		`import "math"; var f = math.Tanh`:                          1,
		`import m "math"; var x = m.Log1p(2) + m.Pow(2, 3)`:         2,
		`import . "math"; var x = Cos(2)`:                           1,
		`import "math/rand/v2"; var x = rand.Float64()`:             1,
		`import "math/bits"; var x = bits.Len(2)`:                   0,
		`import "cohort/kernels"; var math = kernels.Exp(1)`:        0,
		`import "math"; const x = math.MaxFloat64; var y = math.Pi`: 0,
	} {
		if _, faults := mathFaults(t, "x.go", "package x; "+source); len(faults) != want {
			t.Errorf("%s: %q, want %d faults", source, faults, want)
		}
	}
}

// mathFaults counts the uses of package math in a file and reports those that are not portable.
func mathFaults(t *testing.T, path string, source any) (used int, faults []string) {
	t.Helper()
	set := token.NewFileSet()
	f, err := parser.ParseFile(set, path, source, 0)
	if err != nil {
		t.Fatal(err)
	}
	name := ""
	for _, i := range f.Imports {
		at := set.Position(i.Pos())
		imported, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			t.Fatal(err)
		}
		switch {
		case slices.Contains(barred, imported):
			faults = append(faults, fmt.Sprintf("%s: imports %s", at, imported))
		case imported == "math" && i.Name == nil:
			name = "math"
		case imported == "math" && i.Name.Name == ".":
			faults = append(faults, fmt.Sprintf("%s: dot import of math", at))
		case imported == "math":
			name = i.Name.Name
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		if !ok || name == "" {
			return true
		}
		if x, ok := s.X.(*ast.Ident); ok && x.Name == name {
			used++
			if !slices.Contains(portableMath, s.Sel.Name) {
				faults = append(faults, fmt.Sprintf("%s: math.%s differs between machines: use package kernels", set.Position(n.Pos()), s.Sel.Name))
			}
		}
		return true
	})
	return used, faults
}

// fused matches the fused instructions of arm64 and amd64.
var fused = regexp.MustCompile(`\s(FN?M(ADD|SUB)[DS]|VFN?M(ADD|SUB)\d+[SP][SD])\s`)

// function matches a function header in the compiler's listing and captures the name after the package path.
var function = regexp.MustCompile(`^[\w/]+?\.(\S+) STEXT`)

// fusingTargets returns the build environments in which the Go compiler fuses x*y + z automatically.
func fusingTargets() map[string][]string {
	return map[string][]string{
		"arm64":    {"GOOS=linux", "GOARCH=arm64", "CGO_ENABLED=0"},
		"amd64-v3": {"GOOS=linux", "GOARCH=amd64", "GOAMD64=v3", "CGO_ENABLED=0"},
	}
}

// The compiler may fuse a multiplication and an addition only in functions named fma*. The assembly micro-kernels do
// not appear in its listing.
func TestCompiler_EmitsFMAOnlyInFMAFunctions(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the exact packages for two targets: make test-all runs it")
	}
	var listed, packages []string
	for p := range exact(t) {
		listed = append(listed, "-gcflags=cohort/"+p+"=-S")
		packages = append(packages, "cohort/"+p)
	}
	slices.Sort(listed) // a stable argument order lets the build cache work
	slices.Sort(packages)
	for name, env := range fusingTargets() {
		t.Run(name, func(t *testing.T) {
			listed, packages := listed, packages
			if name == "amd64-v3" { // the compiler fuses no more on amd64 than on arm64, so check only kernels/..., which has amd64-only files
				tiertest.SkipRepetition(t, "arm64, with another build of the standard library")
				other := func(p string) bool { return !strings.Contains(p, "cohort/kernels") }
				listed, packages = slices.DeleteFunc(slices.Clone(listed), other), slices.DeleteFunc(slices.Clone(packages), other)
			}
			out := goBuild(t, ".", env, slices.Concat(listed, packages))
			faults, functions, allowed := fusedIn(out)
			for _, f := range faults {
				t.Error(f)
			}
			if functions < 100 || allowed == 0 {
				t.Errorf("%d functions and %d fused instructions in fma*: the listing was not read", functions, allowed)
			}
		})
	}
}

// This tests the test above: fusedIn must find fused instructions and name the function that contains them.
func TestFusedIn_FindsFMAInstructions(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles for two targets: make test-all runs it")
	}
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module probe\n\ngo 1.27\n",
		"probe.go": `package probe

type T struct{}

func Apart(x, y, z float32) float32 { return float32(x*y) + z }
func Add(x, y, z float32) float32   { return x*y + z }
func Sub(x, y, z float64) float64   { return x*y - z }
func (T) Less(x, y, z float64) float64 { return z - x*y }
func fmaHere(x, y, z float64) float64 { return x*y + z }

//go:noinline
func Use(x float64) float64 { return fmaHere(x, x, 1) }
`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, env := range fusingTargets() {
		t.Run(name, func(t *testing.T) {
			faults, _, allowed := fusedIn(goBuild(t, dir, env, []string{"-gcflags=-S", "."}))
			found := strings.Join(faults, "\n")
			// An fma* function that is inlined is reported as a violation in its caller.
			want := []string{"Add: ", "Use: "}
			if name == "arm64" { // the compiler does not fuse these forms on amd64
				want = append(want, "Sub: ", "T.Less: ")
			}
			for _, w := range want {
				if !strings.Contains("\n"+found, "\n"+w) {
					t.Errorf("no fused instruction found in %s\n%s", w, found)
				}
			}
			if strings.Contains(found, "Apart: ") || allowed == 0 {
				t.Errorf("%d allowed; faults:\n%s", allowed, found)
			}
		})
	}
}

// goBuild runs go build and returns its output, which may come from the build cache.
func goBuild(t *testing.T, dir string, env, args []string) []byte {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"build"}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("go build: %v\n%s", err, out[max(0, len(out)-2000):])
	}
	return out
}

// fusedIn lists the fused instructions outside functions named fma*.
func fusedIn(listing []byte) (faults []string, functions, allowed int) {
	in := ""
	lines := bufio.NewScanner(bytes.NewReader(listing))
	lines.Buffer(nil, 1<<22)
	for lines.Scan() {
		if m := function.FindStringSubmatch(lines.Text()); m != nil {
			in = m[1]
			functions++
		}
		switch {
		case !fused.MatchString(lines.Text()):
		case strings.HasPrefix(strings.ToLower(in), "fma"):
			allowed++
		default:
			faults = append(faults, fmt.Sprintf("%s: %s", in, strings.TrimSpace(lines.Text())))
		}
	}
	return faults, functions, allowed
}
