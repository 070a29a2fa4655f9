package envtest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestIsolate_UnsetsAddressesAndTokens(t *testing.T) {
	want := map[string]string{"COHORT_ADDR": "", "COHORT_TOKEN": "", "COHORT_TOKEN_FILE": "", "COHORT_SEED": "inherited"}
	for name := range want {
		t.Setenv(name, "inherited")
	}
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	defer Isolate()()
	for name, value := range want {
		if got := os.Getenv(name); got != value {
			t.Errorf("%s: got %q, want %q", name, got, value)
		}
	}
}

func TestIsolate_HidesLoginsButNotOtherSettings(t *testing.T) {
	original := t.TempDir()
	for _, file := range []string{"cohort/login.yaml", "go/env"} {
		path := filepath.Join(original, file)
		must(os.MkdirAll(filepath.Dir(path), 0o700))
		must(os.WriteFile(path, nil, 0o600))
	}
	t.Setenv("XDG_CONFIG_HOME", original)

	cleanup := Isolate()
	isolated := os.Getenv("XDG_CONFIG_HOME")
	if _, err := os.Stat(filepath.Join(isolated, "cohort/login.yaml")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the login: got %v, want a missing file", err)
	}
	if _, err := os.Stat(filepath.Join(isolated, "go/env")); err != nil {
		t.Errorf("Go's settings: %v", err)
	}
	cleanup()
	if _, err := os.Stat(filepath.Join(original, "go/env")); err != nil {
		t.Errorf("Go's settings after the cleanup: %v", err)
	}
}
