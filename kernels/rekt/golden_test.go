package rekt

import (
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"cohort/kernels"
	"cohort/kernels/vector"
)

var update = flag.Bool("update", false, "write the golden steps of ../DESIGN.md from the code")

// goldenCase is a small training run whose hashes are listed in DESIGN.md.
type goldenCase struct {
	name  string
	shape kernels.Shape
	drop  float64
}

func goldenCases() []goldenCase {
	return []goldenCase{
		{"plain", NewShape(4, 3, 32), 0},
		{"dropout", NewShape(9, 30, 32), 0.3},
		{"wide", NewShape(4, 3, 64), 0.1},
		{"clocks", clocked(NewShape(4, 3, 32), TwoClocks), 0.1},
		{"floor", floored(NewShape(4, 3, 32)), 0.1},
	}
}

// digest returns the SHA-256 of little-endian floats. -0 counts as +0.
func digest(values []float32) string {
	sum := sha256.New()
	for _, v := range values {
		if v == 0 {
			v = 0
		}
		sum.Write(kernels.AppendFloats(nil, []float32{v}))
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// train runs three steps, with the sequences divided round-robin among the members. It returns one line with a hash for
// each result.
func train(t *testing.T, c goldenCase, members int, o Options) []string {
	t.Helper()
	seqs := withClocks(drawn(c.shape, 13, 12))
	if c.shape.Floor {
		seqs = withFirstAnswers(seqs)
	}
	parts := make([][]kernels.Sequence, members)
	for k, s := range seqs {
		parts[k%members] = append(parts[k%members], s)
	}
	e := open(t, c.shape, o)
	p := kernels.InitParams(c.shape, 5)
	m, v := make([]float32, len(p.Data)), make([]float32, len(p.Data))
	adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 31.6, Epsilon: 1e-8}
	var lines []string
	note := func(what string, hash string) { lines = append(lines, fmt.Sprintf("%s %s %s", c.name, what, hash)) }
	for step := range 3 {
		if step == 2 {
			adam.Shrink = 0.5
		}
		ok(t, e.Begin(p, m, v, seqs))
		total := make([]int64, len(e.step.data))
		for _, part := range parts {
			ok(t, e.Gradients(part, kernels.Dropout{Seed: 3, Epoch: uint32(step), Rate: c.drop}, alone{}))
			for k, q := range e.step.data {
				total[k] += q
			}
		}
		copy(e.step.data, total)
		ok(t, e.Reduce(alone{}))
		note(fmt.Sprintf("gradient%d", step+1), digest(e.step.mean))
		norm, err := e.Norm()
		ok(t, err)
		note(fmt.Sprintf("norm%d", step+1), fmt.Sprintf("%x", norm))
		ok(t, e.Update(p, m, v, adam, false))
	}
	note("moment1", digest(m))
	note("moment2", digest(v))
	note("weights", kernels.HashWeights(p))
	ok(t, e.Load(p))
	var z []float32
	for _, q := range seqs {
		one := make([]float32, len(q.In))
		ok(t, e.Logits([]kernels.Sequence{q}, [][]float32{one}))
		z = append(z, one...)
	}
	note("logits", digest(z))
	return lines
}

// goldenSteps reads the table of hashes in DESIGN.md. With -update, it rewrites the table first.
func goldenSteps(t *testing.T) map[string]string {
	t.Helper()
	const file, begin, end = "../DESIGN.md", "```rekt\n", "```\n"
	text, err := os.ReadFile(file)
	ok(t, err)
	before, rest, found := strings.Cut(string(text), begin)
	body, after, found2 := strings.Cut(rest, end)
	if !found || !found2 {
		t.Fatal("DESIGN.md has no table of steps of the architecture rekt")
	}
	if *update {
		var b strings.Builder
		for _, c := range goldenCases() {
			b.WriteString(strings.Join(train(t, c, 1, Options{Path: vector.Portable}), "\n") + "\n")
		}
		body = b.String()
		ok(t, os.WriteFile(file, []byte(before+begin+body+end+after), 0o644))
	}
	steps := map[string]string{}
	for line := range strings.Lines(body) {
		k := strings.LastIndexByte(line, ' ')
		steps[line[:k]] = strings.TrimSpace(line[k+1:])
	}
	return steps
}

// isRedundant reports whether TestTraining_MatchesGoldenHashes omits a combination. The portable path is slow, and the
// division among members does not depend on the path, so the portable path computes most cases only once.
func isRedundant(c goldenCase, o Options, members int) bool {
	if o.Path == vector.Portable {
		return members < 3 || c.name != "plain" && members > 3
	}
	return testing.Short() && c.name != "floor" && (members == 1 || o.Path != vector.Best() || o.Threads < 2)
}

// Training gives the hashes in DESIGN.md on every path and with any number of threads and members.
func TestTraining_MatchesGoldenHashes(t *testing.T) {
	want, numbers := goldenSteps(t), []int{1, 2, 3, 16}
	if testing.Short() {
		numbers = []int{1, 16}
	}
	for _, c := range goldenCases() {
		for _, o := range every() {
			for _, members := range numbers {
				if isRedundant(c, o, members) {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/%d-threads/%d-members", c.name, o.Path, max(o.Threads, 1), members), func(t *testing.T) {
					t.Parallel()
					for _, line := range train(t, c, members, o) {
						k := strings.LastIndexByte(line, ' ')
						if got := line[k+1:]; got != want[line[:k]] {
							t.Errorf("%s is %s, DESIGN.md has %q", line[:k], got, want[line[:k]])
						}
					}
				})
			}
		}
	}
}

// This is the negative control for TestTraining_MatchesGoldenHashes. With the build tag floatsums, gradients are summed
// as floats in order of arrival, and TestTraining_MatchesGoldenHashes must fail.
func TestFloatSums_FailGoldenHashTest(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs this package with another tag: make test-all runs it")
	}
	name := filepath.Ext(runtime.FuncForPC(reflect.ValueOf(TestTraining_MatchesGoldenHashes).Pointer()).Name())[1:]
	only := fmt.Sprintf("^%s$/^plain$/^%s$", name, vector.Best())
	cmd := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-tags", "floatsums", "-run", only, ".")
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatal("float sums in order of arrival pass the check of one hash")
	}
	if !strings.Contains(string(out), "--- FAIL: "+name) || !strings.Contains(string(out), "threads/16-members") || !strings.Contains(string(out), "DESIGN.md has") {
		t.Fatalf("%v\n%s", err, out[max(0, len(out)-2000):])
	}
}
