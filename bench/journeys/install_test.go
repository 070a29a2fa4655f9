//go:build journeys

package journeys

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// run runs a program in dir and returns its output. It removes the MAKE* variables of the make process that runs this
// test.
func run(t *testing.T, dir string, words ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "MAKE") })
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(words, " "), err, out, stderr.String())
	}
	return strings.TrimSpace(string(out))
}

func TestDist_ContainsTheBinaryThatAFreshCloneInstalls(t *testing.T) {
	t.Parallel()
	top, err := exec.CommandContext(t.Context(), "git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		t.Skip("this is no clone of the repository: there is nothing to clone")
	}
	work := t.TempDir()
	clone, prefix := filepath.Join(work, "clone"), filepath.Join(work, "prefix")
	run(t, work, "git", "clone", "-q", "file://"+strings.TrimSpace(string(top)), clone)
	run(t, clone, "make", "install", "PREFIX="+prefix)
	run(t, clone, "make", "dist")
	archives, err := filepath.Glob(filepath.Join(clone, "bin", "cohort-*.tar.gz"))
	if err != nil || len(archives) != 1 {
		t.Fatalf("archives %v, %v", archives, err)
	}
	run(t, work, "tar", "-xzf", archives[0])
	unpacked := filepath.Join(work, strings.TrimSuffix(filepath.Base(archives[0]), ".tar.gz"))
	for _, file := range []string{"README.md", "docs/quickstart.md", "completion.bash", "cohort.cdx.json"} {
		if text, err := os.ReadFile(filepath.Join(unpacked, file)); err != nil || len(text) == 0 {
			t.Errorf("the archive's %s: %d bytes, %v", file, len(text), err)
		}
	}
	installed := filepath.Join(prefix, "bin", "cohort")
	one, err := os.ReadFile(installed)
	if err != nil {
		t.Fatal(err)
	}
	other, err := os.ReadFile(filepath.Join(unpacked, "cohort"))
	if err != nil || !bytes.Equal(one, other) {
		t.Errorf("the archive has another binary than is installed: %v", err)
	}
	got := run(t, work, installed, "version")
	want := "cohort " + run(t, clone, "cli/package/version") + " "
	if !strings.HasPrefix(got, want) {
		t.Errorf("version = %q, want the prefix %q", got, want)
	}
}
