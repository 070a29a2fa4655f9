package session_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/session"
)

// obeyPermissions makes file permissions apply to the test's goroutine, even if the test runs as root.
func obeyPermissions(t *testing.T) {
	t.Helper()
	const nobody = 65534
	runtime.LockOSThread() // the ID belongs to the thread
	t.Cleanup(func() {
		_ = syscall.Setfsuid(os.Geteuid()) // never fails
		runtime.UnlockOSThread()
	})
	_ = syscall.Setfsuid(nobody) // has no effect unless the user is root
}

func chmod(t *testing.T, path string, mode fs.FileMode) {
	t.Helper()
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

func TestFiles_OmitDirectoriesThatUserMayNotEnter(t *testing.T) {
	work := t.TempDir()
	home := t.TempDir()
	config := filepath.Join(home, ".config")
	if err := os.Mkdir(config, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{filepath.Dir(home), work, home, config} {
		chmod(t, dir, 0o755)
	}
	t.Chdir(work)
	userFile := filepath.Join(config, "cohort", "config.yaml")
	for _, test := range []struct {
		name, closed string
		wantFiles    []string
		wantErr      error // from reading the logins
	}{
		{name: "working directory", closed: work, wantFiles: []string{userFile}},
		{name: "home directory", closed: home, wantFiles: []string{"cohort.yaml"}},
		{name: "only the settings", closed: config, wantFiles: []string{"cohort.yaml", userFile}, wantErr: fs.ErrPermission},
	} {
		t.Run(test.name, func(t *testing.T) {
			chmod(t, test.closed, 0)
			t.Cleanup(func() { chmod(t, test.closed, 0o755) })
			obeyPermissions(t)
			s := &session.Session{Env: map[string]string{"HOME": home}}
			if diff := cmp.Diff(test.wantFiles, s.Files()); diff != "" {
				t.Errorf("settings files (-want +got):\n%s", diff)
			}
			if _, err := s.ReadLogins(); !errors.Is(err, test.wantErr) {
				t.Errorf("error from reading the logins = %v, want %v", err, test.wantErr)
			}
		})
	}
}
