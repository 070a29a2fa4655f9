package chaos

import (
	"fmt"
	"os"
	"testing"

	"cohort/dataplane/support/envtest"
)

var programs Programs

func TestMain(m *testing.M) {
	cleanup := envtest.Isolate()
	code := m.Run()
	cleanup()
	if *group != "" && !groupRan.Load() {
		fmt.Fprintf(os.Stderr, "no test is in the group %q\n", *group)
		code = 1
	}
	if err := programs.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = max(code, 1)
	}
	os.Exit(code)
}

// binary builds the cohort binary with the given build tags and returns its path.
func binary(t testing.TB, tags ...string) string {
	t.Helper()
	path, err := programs.Build(t.Context(), tags...)
	if err != nil {
		t.Fatal(err)
	}
	return path
}
