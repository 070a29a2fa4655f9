//go:build gpu

package gpu

import (
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// buildProgram builds a main package with the tag gpu, and returns its path. It skips the test without the emulated driver.
func buildProgram(t *testing.T, importPath string) string {
	t.Helper()
	if !strings.HasSuffix(os.Getenv("LD_LIBRARY_PATH"), "/emulated") {
		t.Skip("this test needs kernels/cuda/libcuda/with emulated")
	}
	binary := filepath.Join(t.TempDir(), path.Base(importPath))
	build := exec.CommandContext(t.Context(), "go", "build", "-tags", "gpu", "-ldflags", "-s -w", "-o", binary, importPath)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return binary
}

// On an H100, only a forced launch per time step uses the wrong kernel.
func TestSuite_FailsOnlyTheResultOfAWrongKernel(t *testing.T) {
	out := t.TempDir()
	suite := exec.CommandContext(t.Context(), buildProgram(t, "cohort/bench/gpu/suite"),
		"--short", "--out", out, "--cohort", buildProgram(t, "cohort/cli/cohort"), "speed/dkt/fp32/64", "profile/train/rekt")
	suite.Env = append(os.Environ(), "EMULATED_GPU=H100", "EMULATED_WRONG=step_forward")
	suite.Stdout = t.Output()
	suite.Stderr = t.Output()
	if err := suite.Run(); suite.ProcessState.ExitCode() != 1 {
		t.Errorf("the suite ended with %v, want exit status 1", err)
	}

	text, err := os.ReadFile(filepath.Join(out, "results.json"))
	if err != nil {
		t.Fatal(err)
	}
	type result struct{ Name, Status string }
	var got []result
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	want := []result{
		{"doctor", "passed"},
		{"speed/dkt/fp32/64", "passed"},
		{"speed/dkt/fp32/64/steps", "FAILED"},
		{"speed/dkt/fp32/64/barrier", "passed"},
		{"profile/train/rekt", "passed"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("results (-want +got):\n%s", diff)
	}
}
