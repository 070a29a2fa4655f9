package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const binaryName = "cohort"

// buildEnv is read before a test can clear the environment, which the Go toolchain needs.
var buildEnv = append(os.Environ(), "CGO_ENABLED=0") //nolint:gochecknoglobals // only read

// Build makes the real binary in dir, with build tags if any. Its flags are those of `make
// build`, so that what that has compiled is used, and no time goes into tables for debuggers.
func Build(ctx context.Context, dir string, tags ...string) (path string, err error) {
	path = filepath.Join(dir, binaryName)
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-ldflags", "-s -w", "-tags", strings.Join(tags, ","), "-o", path, "cohort/cli/cohort")
	cmd.Env = buildEnv
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build: %w\n%s", err, out)
	}
	return path, nil
}
