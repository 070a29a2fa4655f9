//go:build interop

package servers

import (
	"path/filepath"
	"strings"
	"testing"

	"cohort/dataplane/support/porttest"
)

// StartGoogle installs a Google Cloud Storage emulator if necessary, and starts it on a free port with one empty bucket
// named lake.
func StartGoogle(t *testing.T) {
	t.Helper()
	installed := installProgram(t, "python")
	at := porttest.Address(t)
	log := filepath.Join(t.TempDir(), "log")
	host, port, _ := strings.Cut(at, ":")
	program := filepath.Join(filepath.Dir(installed), "gcp-storage-emulator")
	Start(t, log, program, "start", "--host", host, "--port", port, "--in-memory", "--default-bucket", "lake")
	awaitListener(t, at, log)
	t.Setenv("STORAGE_EMULATOR_HOST", at)
}
