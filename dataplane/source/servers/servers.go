//go:build interop

// Package servers starts real Kafka, PostgreSQL and object storage servers for integration tests.
// It installs any server that is missing.
package servers

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// machineEnv is read before a test can clear the environment, which installers need.
var machineEnv = os.Environ() //nolint:gochecknoglobals // only read

func toolCommand(t testing.TB, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = machineEnv
	return cmd
}

// installProgram installs a program if need be, and returns the path that its script prints.
func installProgram(t testing.TB, program string) string {
	t.Helper()
	module, err := toolCommand(t, "go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), ".ci/interop", program, "install")
	out, err := toolCommand(t, script).Output()
	if err != nil {
		t.Fatalf("install %s: %v\n%s", program, err, stderrOf(err))
	}
	return strings.TrimSpace(string(out))
}
