package dirzip_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/storage/dirzip"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func includeAll(string, error) (bool, error) { return true, nil }

func packDirectory(t *testing.T, dir string) []byte {
	t.Helper()
	entries, err := dirzip.List(dir, includeAll)
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	must(t, err, dirzip.Write(t.Context(), w, dir, entries), w.Close())
	return packed.Bytes()
}

func TestArchive_KeepsLinkedFilesExecutablesAndEmptyDirectories(t *testing.T) {
	t.Parallel()
	dir, other := t.TempDir(), t.TempDir()
	must(t,
		os.WriteFile(filepath.Join(other, "a.txt"), []byte("autumn"), 0o600),
		os.WriteFile(filepath.Join(dir, "run.sh"), []byte("true"), 0o700),
		os.Mkdir(filepath.Join(dir, "logs"), 0o700),
		os.Symlink(filepath.Join(other, "a.txt"), filepath.Join(dir, "file")),
		os.Symlink("missing", filepath.Join(dir, "broken")),
		os.Symlink(other, filepath.Join(dir, "once")),
		os.Symlink(other, filepath.Join(dir, "twice")),
	)
	packed := packDirectory(t, dir)
	archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	must(t, err)

	type file struct {
		Name, Content                     string
		IsDir, IsExecutable, IsBrokenLink bool
	}
	var got []file
	must(t, dirzip.Read(t.Context(), archive, func(entry dirzip.Entry, content io.Reader) error {
		text, err := io.ReadAll(content)
		got = append(got, file{entry.Name, string(text), entry.Mode.IsDir(), entry.IsExecutable(), entry.IsBrokenLink})
		return err
	}))

	want := []file{
		{Name: "broken", IsBrokenLink: true},
		{Name: "file", Content: "autumn"},
		{Name: "logs", IsDir: true},
		{Name: "once/a.txt", Content: "autumn"},
		{Name: "run.sh", Content: "true", IsExecutable: true},
		{Name: "twice/a.txt", Content: "autumn"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("entries (-want +got):\n%s", diff)
	}
}

func TestWrite_IgnoresOtherPermissions(t *testing.T) {
	t.Parallel()
	private, shared := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(private, "a"), nil, 0o600), os.WriteFile(filepath.Join(shared, "a"), nil, 0o644))
	if !bytes.Equal(packDirectory(t, private), packDirectory(t, shared)) {
		t.Error("the archives differ, want equal bytes")
	}
}

func TestList_ReportsLinksThatCannotBeFollowed(t *testing.T) {
	t.Parallel()
	for target, want := range map[string]error{"..": dirzip.ErrLoop, "link": dirzip.ErrLoop, "missing": dirzip.ErrBrokenLink} {
		dir := t.TempDir()
		must(t, os.Mkdir(filepath.Join(dir, "sub"), 0o700), os.Symlink(target, filepath.Join(dir, "sub", "link")))
		var last string
		_, err := dirzip.List(dir, func(name string, problem error) (bool, error) {
			last = name
			return true, problem
		})
		if !errors.Is(err, want) || last != "sub/link" {
			t.Errorf("link to %s: got %v at %s, want %v at sub/link", target, err, last, want)
		}
	}
}

func TestRead_RejectsNamesOutsideTheDirectory(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"../a", "/a", "a/../../b", "\xe9/../../b"} {
		archive := &zip.Reader{File: []*zip.File{{FileHeader: zip.FileHeader{Name: name}}}}
		if err := dirzip.Read(t.Context(), archive, nil); !errors.Is(err, dirzip.ErrUnsafeName) {
			t.Errorf("%s: error = %v, want %v", name, err, dirzip.ErrUnsafeName)
		}
	}
}

func TestRead_AcceptsANameThatIsNotUTF8(t *testing.T) {
	t.Parallel()
	const name = "r\xe9sum\xe9s/caf\xe9.txt"
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	_, err := w.Create(name)
	must(t, err, w.Close())
	archive, err := zip.NewReader(bytes.NewReader(packed.Bytes()), int64(packed.Len()))
	must(t, err)

	var got string
	must(t, dirzip.Read(t.Context(), archive, func(entry dirzip.Entry, _ io.Reader) error {
		got = entry.Name
		return nil
	}))

	if got != name {
		t.Errorf("name = %q, want %q", got, name)
	}
}
