package cuda

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// sourcesLine returns the header line, with the hash of the given source files, that ptx.sh writes to a PTX file.
func sourcesLine(t *testing.T, files []string) string {
	t.Helper()
	hash := sha256.New()
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = hash.Write(text)
	}
	return fmt.Sprintf("// sources: %x %s", hash.Sum(nil), strings.Join(files, " "))
}

// bf16 matches the bf16 kernels, which may use tanh.approx.
var bf16 = regexp.MustCompile(`(?s)\.entry \w+_bf16_\w+\(.*?\n}`)

// loose matches instructions that would change the results, because the driver may fuse them or because they differ
// between GPUs.
var loose = regexp.MustCompile(`\b(add|sub|mul|mad)\.(ftz\.)?f(32|64)\b|\.ftz\b|\.approx\b|\.full\b|\.sat\b|\b(ex2|lg2|sin|cos|tanh|rcp|rsqrt)\.|\b(atom|red)\.[a-z.]*add\.(noftz\.)?f`)

func TestPTX_IsCurrentAndUsesOnlyExactInstructions(t *testing.T) {
	if testing.Short() {
		t.Skip("searches megabytes of PTX: make test-all runs it")
	}
	files, err := filepath.Glob("ptx/*.ptx")
	if err != nil || len(files) == 0 {
		t.Fatalf("%v, %v", files, err)
	}
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		first, _, _ := strings.Cut(string(text), "\n")
		if words := strings.Fields(first); len(words) < 4 || first != sourcesLine(t, words[3:]) {
			t.Errorf("%s was made of other sources: make kernels", f)
		}
		exact := bf16.ReplaceAllStringFunc(string(text), func(kernel string) string {
			return strings.ReplaceAll(kernel, "tanh.approx.f32", "")
		})
		if found := loose.FindAllString(exact, 3); len(found) > 0 {
			t.Errorf("%s has instructions that are not exact: %q", f, found)
		}
	}
}
