package upload

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"cohort/dataplane/storage/dirzip"
)

func TestOpenClientFile_RefusesOnlyLoops(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		link, target string
		want         error
	}{
		{link: "linked", target: "net.py"},
		{link: ".hidden", target: "missing"},
		{link: "broken", target: "missing"},
		{link: "again", target: ".", want: dirzip.ErrLoop},
	} {
		t.Run(c.link, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			err := errors.Join(os.WriteFile(filepath.Join(dir, "net.py"), nil, 0o600), os.Symlink(c.target, filepath.Join(dir, c.link)))
			if err != nil {
				t.Fatal(err)
			}
			file, err := OpenClientFile(t.Context(), dir, false)
			if err == nil {
				err = file.Close()
			}
			if !errors.Is(err, c.want) {
				t.Fatalf("error = %v, want %v", err, c.want)
			}
			if err != nil && !strings.Contains(err.Error(), ": "+c.link+": ") {
				t.Errorf("error = %v, want it to name %s", err, c.link)
			}
		})
	}
}

func TestPack_RefusesAnOversizedDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "log.csv")
	err := errors.Join(os.WriteFile(file, []byte("user_id,skill_id,correct\n"), 0o600), os.Truncate(file, dirzip.MaxBytes+1))
	if err != nil {
		t.Skipf("the file system cannot hold a large sparse file: %v", err)
	}
	if _, err := packAll(t.Context(), dir); !errors.Is(err, dirzip.ErrTooLarge) {
		t.Errorf("an input: error = %v, want %v", err, dirzip.ErrTooLarge)
	}
	if _, err := packDir(t.Context(), dir); !errors.Is(err, dirzip.ErrTooLarge) {
		t.Errorf("an event log: error = %v, want %v", err, dirzip.ErrTooLarge)
	}
}

func TestUpload_HashIgnoresPythonsBytecodeCache(t *testing.T) {
	t.Parallel()
	hashOf := func(names ...string) string {
		files := fstest.MapFS{}
		for _, name := range names {
			files[name] = &fstest.MapFile{}
		}
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		hash, err := upload(t.Context(), nil, nil, dir, false)
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	sources := hashOf("a.py", "sub/b.py")
	if got := hashOf("a.py", "sub/b.py", "__pycache__/a.pyc", "sub/__pycache__/b.pyc"); got != sources {
		t.Errorf("hash with caches = %s, want %s", got, sources)
	}
	if got := hashOf("a.py", "sub/b.py", "__init__.py"); got == sources {
		t.Errorf("hash with __init__.py = %s, want another hash than without it", got)
	}
}
