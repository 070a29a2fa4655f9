package envtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Isolate hides the user's cohort settings and logins from this process and its children, because they may name a
// production cluster. Call it from the TestMain of every package that starts cohort or its Python client. cleanup removes
// the temporary files. Isolate panics if it fails, so that no test runs without it.
func Isolate() (cleanup func()) {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if isUserSetting(name) {
			must(os.Unsetenv(name))
		}
	}
	config, err := configDir()
	if err != nil {
		return func() {} // without a home directory, there are no logins
	}
	if _, err := os.Lstat(filepath.Join(config, "cohort")); errors.Is(err, fs.ErrNotExist) {
		return func() {}
	}
	others, err := linkOtherPrograms(config)
	must(err)
	must(os.Setenv("XDG_CONFIG_HOME", others))
	return func() { must(os.RemoveAll(others)) }
}

// configDir returns the directory in which cohort looks for its settings. On macOS, os.UserConfigDir returns another one.
func configDir() (string, error) {
	if dir := os.Getenv("XDG_CONFIG_HOME"); dir != "" {
		return dir, nil
	}
	home, err := os.UserHomeDir()
	return filepath.Join(home, ".config"), err
}

// isUserSetting reports whether an environment variable selects a cluster, holds a credential, or changes what cohort
// prints or where it writes. The other COHORT_ variables, such as COHORT_SEED, configure the tests.
func isUserSetting(name string) bool {
	setting, isOurs := strings.CutPrefix(name, "COHORT_")
	settings := []string{"ADDR", "JOIN", "CONFIG", "DATA_DIR", "HTTP", "WORKERS", "OUTPUT", "QUIET", "MASK_KEY"}
	return isOurs && (strings.Contains(setting, "TOKEN") || slices.Contains(settings, setting))
}

// linkOtherPrograms returns a temporary directory that links to everything in a configuration directory except cohort's
// files. Tools such as go and pip still find their settings there.
func linkOtherPrograms(config string) (string, error) {
	entries, err := os.ReadDir(config)
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "cohort-config")
	if err != nil {
		return "", err
	}
	for _, entry := range entries {
		if entry.Name() == "cohort" {
			continue
		}
		if err := os.Symlink(filepath.Join(config, entry.Name()), filepath.Join(dir, entry.Name())); err != nil {
			return "", errors.Join(err, os.RemoveAll(dir))
		}
	}
	return dir, nil
}

func must(err error) {
	if err != nil {
		panic(fmt.Errorf("isolate the test environment: %w", err))
	}
}
