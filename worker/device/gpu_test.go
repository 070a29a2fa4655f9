//go:build gpu

package device

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func needEmulatedDriver(t *testing.T) {
	t.Helper()
	if !strings.HasSuffix(os.Getenv("LD_LIBRARY_PATH"), "/emulated") {
		t.Skip("this test needs kernels/cuda/libcuda/with emulated")
	}
}

func expectError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("error = %v, want an error with %q", err, part)
	}
}

// isChild reports whether rerunInChild started this process.
func isChild() bool { return os.Getenv("DEVICE_TEST_CHILD") != "" }

// rerunInChild runs the test in a new process, because a process loads the libraries and counts the GPUs only once. The libraries
// in dir take precedence over the emulated libraries. env is the rest of the child's environment.
func rerunInChild(t *testing.T, dir string, env ...string) {
	t.Helper()
	needEmulatedDriver(t)
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append([]string{"DEVICE_TEST_CHILD=1", "LD_LIBRARY_PATH=" + dir + ":" + os.Getenv("LD_LIBRARY_PATH")}, env...)
	if out, err := child.CombinedOutput(); err != nil {
		t.Errorf("child process: %v\n%s", err, out)
	}
}

func TestGPUs_ReturnsTheLoadersReason(t *testing.T) {
	if isChild() {
		_, err := GPUs()
		expectError(t, err, "libcuda.so.1: file too short")
		return
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "libcuda.so.1"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	rerunInChild(t, dir)
}

func TestGPUs_FailsIfTheDriverHasNoGPU(t *testing.T) {
	if !isChild() {
		rerunInChild(t, t.TempDir(), "EMULATED_GPUS=0")
		return
	}
	_, err := GPUs()
	expectError(t, err, "reports no GPU")
}

func TestGPUs_SurvivesAnNVMLThatLacksFunctions(t *testing.T) {
	if isChild() {
		if _, err := GPUs(); err != nil {
			t.Errorf("error of GPUs = %v, want nil", err)
		}
		_, err := ReadGPUUse(0)
		expectError(t, err, "undefined symbol")
		return
	}
	dir := t.TempDir()
	otherLibrary := filepath.Join(os.Getenv("LD_LIBRARY_PATH"), "libcuda.so.1")
	if err := os.Symlink(otherLibrary, filepath.Join(dir, "libnvidia-ml.so.1")); err != nil {
		t.Fatal(err)
	}
	rerunInChild(t, dir)
}

func TestReadGPUUse_ReturnsOnlyTheValuesThatNVMLReports(t *testing.T) {
	needEmulatedDriver(t)
	t.Setenv("EMULATED_GPUS", "2")
	readings := func(percent, bytes, celsius int64) wire.GPUUse {
		return wire.GPUUse{UtilizationPercent: &percent, MemoryBytes: &bytes, TemperatureCelsius: &celsius}
	}
	for name, c := range map[string]struct {
		variable string
		ordinal  int
		want     wire.GPUUse
		wantErr  string
	}{
		"idle":         {ordinal: 0, want: readings(0, 0, 34)},
		"busy":         {ordinal: 1, want: readings(87, 5<<30, 71)},
		"MIG instance": {variable: "EMULATED_MIG", ordinal: 1, want: wire.GPUUse{MemoryBytes: new(int64(5 << 30))}},
		"lost":         {variable: "EMULATED_LOST", wantErr: "GPU is lost"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.variable != "" {
				t.Setenv(c.variable, "1")
			}
			got, err := ReadGPUUse(c.ordinal)
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("readings (-want +got):\n%s", diff)
			}
			if c.wantErr != "" {
				expectError(t, err, c.wantErr)
			} else if err != nil {
				t.Errorf("error = %v, want nil", err)
			}
		})
	}
}
