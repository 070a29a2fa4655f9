package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/storage/objectstore/objectstoretest"
)

func stores(t *testing.T) map[string]Store {
	t.Helper()
	inBucket, err := OpenStore(t.Context(), objectstoretest.StartS3(t).URL("below"))
	if err != nil {
		t.Fatal(err)
	}
	return map[string]Store{
		"folder": &directory{filepath.Join(t.TempDir(), "not", "there", "yet")},
		"bucket": inBucket,
	}
}

func read(t *testing.T, from interface {
	Open(ctx context.Context, name string) (io.ReadCloser, error)
}, name string,
) string {
	t.Helper()
	r, err := from.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func list(t *testing.T, from interface {
	List(ctx context.Context, prefix string, visit func(name string, size int64)) error
}, prefix string,
) map[string]int64 {
	t.Helper()
	found := map[string]int64{}
	if err := from.List(t.Context(), prefix, func(name string, size int64) { found[name] = size }); err != nil {
		t.Fatal(err)
	}
	return found
}

func TestStore_WritesFilesAtomically(t *testing.T) {
	t.Parallel()
	for kind, s := range stores(t) {
		if found := list(t, s, ""); len(found) > 0 {
			t.Errorf("%s: at first %v", kind, found)
		}
		for name, text := range map[string]string{"a/b/one": "first", "a/two": "", "c": "third"} {
			if err := s.Put(t.Context(), name, strings.NewReader(text)); err != nil {
				t.Fatal(kind, err)
			}
		}
		broken := errors.New("the reader broke")
		err := s.Put(t.Context(), "c", io.MultiReader(strings.NewReader("other"), iotest.ErrReader(broken)))
		if !errors.Is(err, broken) {
			t.Errorf("%s: a file that breaks off: %v", kind, err)
		}
		if got := read(t, s, "c"); got != "third" {
			t.Errorf("%s: after a write that broke off %q", kind, got)
		}
		if d := cmp.Diff(map[string]int64{"a/b/one": 5, "a/two": 0}, list(t, s, "a/")); d != "" {
			t.Errorf("%s: %s", kind, d)
		}
		if d := cmp.Diff(map[string]int64{"a/b/one": 5, "a/two": 0, "c": 5}, list(t, s, "")); d != "" {
			t.Errorf("%s: %s", kind, d)
		}
		if _, err := s.Open(t.Context(), "a/three"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: a file that is not there: %v", kind, err)
		}
		if err := s.Close(); err != nil {
			t.Error(kind, err)
		}
	}
}

func TestStore_RemovesFiles(t *testing.T) {
	t.Parallel()
	for kind, s := range stores(t) {
		began := time.Now().Add(-time.Second) // file timestamps are coarse
		for _, name := range []string{"a/b/one", "a/two", "c"} {
			if err := s.Put(t.Context(), name, strings.NewReader("text")); err != nil {
				t.Fatal(kind, err)
			}
		}
		if err := s.Remove(t.Context(), "a/b/one", "not/there", "c"); err != nil {
			t.Error(kind, err)
		}
		var left []string
		if err := s.ListFiles(t.Context(), "", func(f File) {
			left = append(left, f.Name)
			if f.Modified.Before(began) || f.Modified.After(time.Now()) {
				t.Errorf("%s: %s was modified at %s", kind, f.Name, f.Modified)
			}
		}); err != nil || !slices.Equal(left, []string{"a/two"}) {
			t.Errorf("%s: %v is left, %v", kind, left, err)
		}
	}
}

// If another process removes a file during a listing, the remaining files must still be listed.
func TestList_ContinuesAfterConcurrentRemoval(t *testing.T) {
	t.Parallel()
	s := &directory{t.TempDir()}
	for _, name := range []string{"a/1", "a/2", "b/3"} {
		if err := s.Put(t.Context(), name, strings.NewReader("text")); err != nil {
			t.Fatal(err)
		}
	}
	var found []string
	err := s.List(t.Context(), "", func(name string, _ int64) {
		found = append(found, name)
		if err := s.Remove(t.Context(), "a/2"); err != nil { // the entries of directory a have already been read
			t.Error(err)
		}
	})
	if err != nil || !slices.Equal(found, []string{"a/1", "b/3"}) {
		t.Errorf("%v, %v", found, err)
	}
}

func TestZip_IsWrittenAtomically(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "all.zip")
	fill := func(text string, fault error) error {
		return Create(path, func(w *Writer) error {
			for k := range 3 {
				if err := w.Put(t.Context(), fmt.Sprint("f/", k), strings.NewReader(fmt.Sprint(text, k))); err != nil {
					return err
				}
			}
			return fault
		})
	}
	if err := fill("old", nil); err != nil {
		t.Fatal(err)
	}
	full := errors.New("no space left")
	if err := fill("new", full); !errors.Is(err, full) {
		t.Fatalf("a write that failed: %v", err)
	}
	r, err := OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := read(t, r, "f/1"); got != "old1" {
		t.Errorf("after a write that failed %q", got)
	}
	if d := cmp.Diff(map[string]int64{"f/0": 4, "f/1": 4, "f/2": 4}, list(t, r, "f/")); d != "" {
		t.Error(d)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("beside the file: %v, %v", entries, err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for cut := range len(text) {
		if err := os.WriteFile(path, bytes.Clone(text[:cut]), 0o600); err != nil {
			t.Fatal(err)
		}
		if r, err := OpenReader(path); err == nil {
			t.Fatalf("cut off after %d of %d bytes it opens: %v", cut, len(text), r.Close())
		}
	}
}

func TestOpenStore_RecognisesLocationType(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for location, want := range map[string]bool{
		dir: true, dir + "/new/": true, dir + "/new.zip": false, "s3://bucket/x": true, "gs://bucket": true, "file:///x": true,
	} {
		if got := IsStore(location); got != want {
			t.Errorf("%s: %t", location, got)
		}
	}
	for location, want := range map[string]string{"file://x": "three slashes", "ftp://host/x": "not ftp://"} {
		if _, err := OpenStore(t.Context(), location); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", location, err)
		}
	}
}

func TestOpenStore_ExcludesQueryFromDirectoryName(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	put := func(location string) {
		t.Helper()
		s, err := OpenStore(t.Context(), location)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Put(t.Context(), "a", strings.NewReader("text")); err != nil {
			t.Fatal(err)
		}
	}
	put("file://" + dir + "/new?metadata=skip")
	if d := cmp.Diff(map[string]int64{"a": 4}, list(t, &directory{dir + "/new"}, "")); d != "" {
		t.Error(d)
	}
	there := dir + "/there?metadata=skip" // if a directory with this full name exists, it is used
	if err := os.Mkdir(there, 0o700); err != nil {
		t.Fatal(err)
	}
	put("file://" + there)
	if d := cmp.Diff(map[string]int64{"a": 4}, list(t, &directory{there}, "")); d != "" {
		t.Error(d)
	}
}

func TestList_FailsOnlyForUnreadableDirectoryThatCanMatch(t *testing.T) {
	t.Parallel()
	s := &directory{t.TempDir()}
	if err := s.Put(t.Context(), "data/a/1", strings.NewReader("text")); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(s.dir)
	if err != nil {
		t.Fatal(err)
	}
	// Even root cannot open a directory whose path is too long.
	tooLong := strings.Repeat("/"+strings.Repeat("x", 250), 20)
	if err := errors.Join(root.MkdirAll("lost+found"+tooLong, 0o700), root.MkdirAll("data/b"+tooLong, 0o700), root.Close()); err != nil {
		t.Fatal(err)
	}
	for prefix, wantError := range map[string]bool{"data/a/": false, "data/a/1": false, "data/": true, "da": true, "": true} {
		var found []string
		err := s.List(t.Context(), prefix, func(name string, _ int64) { found = append(found, name) })
		if gotError := err != nil; gotError != wantError {
			t.Errorf("prefix %q: error = %v, want an error: %t", prefix, err, wantError)
		}
		if !slices.Equal(found, []string{"data/a/1"}) {
			t.Errorf("prefix %q: found %v, want data/a/1", prefix, found)
		}
	}
}
