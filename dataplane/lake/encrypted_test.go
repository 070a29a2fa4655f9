package lake_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/lake"
)

const student = "raw-student-id"

// blobFiles returns the contents of all blob files under dir, by hash.
func blobFiles(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*", "*"))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for _, path := range paths {
		if files[filepath.Base(path)], err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func TestDirStore_EncryptionKeepsBlobHashes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	plain, err := lake.OpenDirStore(dir)
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat(student, 20_000)
	old, err := lake.Write(t.Context(), plain, []byte(long))
	if err != nil {
		t.Fatal(err)
	}
	torn, err := lake.Write(t.Context(), plain, []byte(student+"torn"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(dir, torn[:2], torn), int64(len(student))); err != nil {
		t.Fatal(err)
	}
	b := plain.WithKeys(atresttest.NewKeyring(t))
	reading, err := b.Get(t.Context(), old)
	if err != nil {
		t.Fatal(err)
	}
	defer reading.Close() //nolint:errcheck // read only
	if _, err := lake.Write(t.Context(), b, []byte(student)); err != nil {
		t.Fatal(err)
	}
	for k, want := range []int{2, 0} {
		if n, err := b.EncryptAll(t.Context()); n != want || err != nil {
			t.Errorf("call %d encrypted %d, want %d; %v", k+1, n, want, err)
		}
	}
	files := blobFiles(t, dir)
	for hash, data := range files {
		if bytes.Contains(data, []byte(student)) {
			t.Errorf("%s is not encrypted", hash)
		}
	}
	if files[old] == nil || files[lake.Hash([]byte(student))] == nil || len(files) != 3 {
		t.Errorf("%d files, or other names", len(files))
	}
	if got, err := lake.Read(t.Context(), b, old); err != nil || string(got) != long {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	var whole bytes.Buffer
	if _, err := whole.ReadFrom(reading); err != nil || whole.String() != long {
		t.Errorf("who read it meanwhile: %d bytes, %v", whole.Len(), err)
	}
	if _, err := lake.Read(t.Context(), b, torn); !errors.Is(err, lake.ErrCorrupt) {
		t.Errorf("a blob that was damaged before: %v", err)
	}
}

func TestDirStore_ReportsAlteredEncryptedBlobAsCorrupt(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b, err := lake.OpenDirStore(dir)
	if err != nil {
		t.Fatal(err)
	}
	b.WithKeys(atresttest.NewKeyring(t))
	hash, err := lake.Write(t.Context(), b, []byte(strings.Repeat(student, 20_000)))
	if err != nil {
		t.Fatal(err)
	}
	data := blobFiles(t, dir)[hash]
	for _, at := range []int{0, 10, 30, 100, len(data) - 1} {
		altered := bytes.Clone(data)
		altered[at] ^= 1
		if err := os.WriteFile(filepath.Join(dir, hash[:2], hash), altered, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := lake.Read(t.Context(), b, hash); !errors.Is(err, lake.ErrCorrupt) {
			t.Errorf("byte %d altered: %v", at, err)
		}
	}
}
