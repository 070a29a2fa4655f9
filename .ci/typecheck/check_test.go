package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckPackages_UsesTheTargetPlatform(t *testing.T) {
	for name, c := range map[string]struct {
		file, statement string
		wantOnDarwin    string // a part of the error, or "" for no error
	}{
		"portable":   {"a.go", "_ = int64(new(syscall.Statfs_t).Bsize)", ""},
		"field_type": {"a.go", "_ = int64(1) * new(syscall.Statfs_t).Bsize", "mismatched types"},
		"linux_name": {"a.go", "_ = syscall.SysProcAttr{Pdeathsig: 9}", "Pdeathsig"},
		"linux_file": {"a_linux.go", "_ = syscall.SysProcAttr{Pdeathsig: 9}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			enterModule(t, map[string]string{
				"go.mod": "module example\n\ngo 1.27\n",
				"doc.go": "package example\n",
				c.file:   "package example\n\nimport \"syscall\"\n\nfunc F() { " + c.statement + " }\n",
			})
			if got := checkModule(t, "linux"); got != "" {
				t.Errorf("linux: got %q, want no error", got)
			}
			got := checkModule(t, "darwin")
			if (got == "") != (c.wantOnDarwin == "") || !strings.Contains(got, c.wantOnDarwin) {
				t.Errorf("darwin: got %q, want %q", got, c.wantOnDarwin)
			}
		})
	}
}

// enterModule writes the files to a temporary directory, and makes it the current directory.
func enterModule(t *testing.T, files map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
}

// checkModule returns the type errors of the module in the current directory.
func checkModule(t *testing.T, goos string) string {
	t.Helper()
	target := platform{goos, "arm64"}
	packages, err := listPackages(t.Context(), target, []string{"./..."})
	if err != nil {
		t.Fatal(err)
	}
	if err := checkPackages(target, packages); err != nil {
		return err.Error()
	}
	return ""
}
