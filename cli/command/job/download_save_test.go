package job

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/storage/dirzip"
)

// filesOf returns a file system in which each file has the same content.
func filesOf(content string, names ...string) fstest.MapFS {
	files := fstest.MapFS{}
	for _, name := range names {
		files[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return files
}

func archiveOf(t *testing.T, isOutput bool, files fs.FS) string {
	t.Helper()
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	err := w.AddFS(files)
	if isOutput {
		err = errors.Join(err, dirzip.MarkOutput(w))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return packed.String()
}

func readFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(dir + "/" + name)
		files[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestSaveOutput_ReplacesOnlyFilesOfTheSameName(t *testing.T) {
	t.Parallel()
	directory := archiveOf(t, true, filesOf("new", "a", "sub/b"))
	checkpoint := archiveOf(t, false, filesOf("new", "data.pkl"))
	type files = map[string]string
	for name, c := range map[string]struct {
		existing  []string
		content   string
		isCorrupt bool
		want      files
		wantError string
	}{
		"new directory": {content: directory, want: files{"out/a": "new", "out/sub/b": "new"}},
		"existing directory": {
			existing: []string{"out/a", "out/mine"}, content: directory, want: files{"out/a": "new", "out/mine": "old", "out/sub/b": "new"},
		},
		"zip file":            {existing: []string{"out"}, content: checkpoint, want: files{"out": checkpoint}},
		"file over directory": {existing: []string{"out/a"}, content: "new", want: files{"out/a": "old"}, wantError: "out is a directory"},
		"directory over file": {existing: []string{"out"}, content: directory, want: files{"out": "old"}, wantError: "out is a file"},
		"conflict inside": {
			existing: []string{"out/a", "out/sub"}, content: directory, want: files{"out/a": "old", "out/sub": "old"}, wantError: "sub is a file",
		},
		"wrong hash": {existing: []string{"out/a"}, content: directory, isCorrupt: true, want: files{"out/a": "old"}, wantError: "corrupt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.CopyFS(dir, filesOf("old", c.existing...)); err != nil {
				t.Fatal(err)
			}
			var content io.Reader = strings.NewReader(c.content)
			if c.isCorrupt {
				content = io.MultiReader(content, iotest.ErrReader(errors.New("corrupt")))
			}

			_, err := saveOutput(t.Context(), content, dir+"/out")

			if c.wantError == "" && err != nil {
				t.Errorf("error = %v, want none", err)
			}
			if c.wantError != "" && (err == nil || !strings.Contains(err.Error(), c.wantError)) {
				t.Errorf("error = %v, want an error with %q", err, c.wantError)
			}
			if diff := cmp.Diff(c.want, readFiles(t, dir)); diff != "" {
				t.Errorf("files (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSaveOutput_KeepsFilesExecutable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	content := archiveOf(t, true, fstest.MapFS{"run.sh": {Mode: 0o755}})
	if _, err := saveOutput(t.Context(), strings.NewReader(content), dir); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(dir + "/run.sh")
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o755 {
		t.Errorf("mode = %v, want 0755", info.Mode())
	}
}

func TestLocalName_EncodesInvalidBytesOnlyOnMacOS(t *testing.T) {
	t.Parallel()
	const name = "café\uFFFD/caf\xe9.txt"
	for goos, want := range map[string]string{"linux": name, "darwin": "café\uFFFD/caf%E9.txt"} {
		if got := localName(name, goos); got != want {
			t.Errorf("name on %s = %q, want %q", goos, got, want)
		}
	}
}
