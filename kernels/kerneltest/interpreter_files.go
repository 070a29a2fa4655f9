package kerneltest

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"cohort/dataplane/support/tiertest"
)

// kernelsDir returns the path of the kernels directory in the checkout in which the test runs.
func kernelsDir() string {
	root := "."
	for range 8 {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			break
		}
		root = filepath.Join(root, "..")
	}
	return filepath.Join(root, "kernels")
}

// modules returns the paths of the PTX files that a driver would load for the GPU.
func (c Interpreted) modules(t testing.TB) (paths []string) {
	t.Helper()
	variant := map[string]string{"T4": "sm_70", "L4": "sm_80", "A100": "sm_80", "H100": "sm_90.async"}[c.Profile]
	if c.Profile == "H100" && c.NoAsync {
		variant = "sm_90"
	}
	for _, name := range []string{"dkt." + variant + ".ptx", "rekt.sm_70.ptx"} {
		path := filepath.Join(kernelsDir(), "cuda", "ptx", name)
		text, err := os.ReadFile(path) // reading the file also invalidates go test's cached result when it changes
		if err == nil && c.Edit != nil {
			path = filepath.Join(t.TempDir(), name)
			err = os.WriteFile(path, []byte(c.Edit(string(text))), 0o600)
		}
		if err != nil {
			t.Fatalf("GPU %q: %v", c.Profile, err)
		}
		paths = append(paths, path)
	}
	return paths
}

// interpreterPath returns the path of the compiled interpreter.
func interpreterPath(t testing.TB) string {
	t.Helper()
	tiertest.SkipSlow(t) // compiling the interpreter takes longer than most packages' tests
	if _, err := exec.LookPath("g++"); err != nil {
		t.Skip("the PTX interpreter needs g++")
	}
	path, err := compileOnce()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var compileOnce = sync.OnceValues(compileInterpreter) //nolint:gochecknoglobals // once for each process

// compileInterpreter compiles the interpreter and returns its path. It caches the binary in the temporary directory,
// keyed by the hash of its source.
func compileInterpreter() (string, error) {
	dir := filepath.Join(kernelsDir(), "kerneltest", "ptxsim")
	source := os.DirFS(dir)
	hash := sha256.New()
	err := fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(source, name)
		_, _ = hash.Write(text) // never fails
		return err
	})
	if err != nil {
		return "", err
	}
	path := filepath.Join(os.TempDir(), fmt.Sprintf("cohort-ptxsim-%x", hash.Sum(nil)[:8]))
	lock, err := os.Create(path + ".lock") // several packages' tests run at once, and only one needs to compile
	if err != nil {
		return "", err
	}
	defer lock.Close() //nolint:errcheck // nothing is written to the lock file
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", err
	}
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return path, err
	}
	files, err := fs.Glob(source, "*.cpp")
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(context.Background(), "g++", append(files, "server/main.cpp", "@flags", "-o", path+".new")...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("compile the PTX interpreter: %w\n%s", err, out)
	}
	return path, os.Rename(path+".new", path)
}
