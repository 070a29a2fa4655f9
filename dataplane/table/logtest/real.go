package logtest

import (
	"os"
	"path/filepath"
	"testing"
)

// RealLog returns the path of a file in the directory that COHORT_TEST_DATA names. The directory holds real student logs,
// whose licences do not allow a copy in this repository. RealLog skips the test if the variable is not set.
func RealLog(t testing.TB, name string) string {
	t.Helper()
	dir := os.Getenv("COHORT_TEST_DATA")
	if dir == "" {
		t.Skip("COHORT_TEST_DATA does not name a directory of real student logs")
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil || !filepath.IsAbs(dir) {
		t.Fatalf("COHORT_TEST_DATA must be the absolute path of a directory that contains %s: %v", name, err)
	}
	return path
}
