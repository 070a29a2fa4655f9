package student

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"cohort/cli/session"
)

// createSparseFile returns an open file of the given size.
func createSparseFile(t *testing.T, size int64) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "ids.txt"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() }) //nolint:errcheck // the file is discarded
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestReadBounded_RejectsLargeFileWithoutReading(t *testing.T) {
	t.Parallel()
	path := createSparseFile(t, 10).Name()
	if _, err := readBounded(path, 10); err != nil {
		t.Errorf("error at the limit = %v, want none", err)
	}
	data, err := readBounded(path, 9)
	if !errors.Is(err, errFileTooLarge) {
		t.Errorf("error above the limit = %v, want %v", err, errFileTooLarge)
	}
	if len(data) != 0 {
		t.Errorf("read %d bytes, want 0", len(data))
	}
}

func TestReadFileOrStdin_RejectsLargeRedirectedFileWithoutReading(t *testing.T) {
	t.Parallel()
	stdin := createSparseFile(t, maxStudentListBytes+1)
	p := &program{&session.Session{In: stdin}}
	if _, _, err := p.readFileOrStdin(t.Context(), "-"); !errors.Is(err, errFileTooLarge) {
		t.Errorf("error = %v, want %v", err, errFileTooLarge)
	}
	offset, err := stdin.Seek(0, io.SeekCurrent)
	if err != nil {
		t.Fatal(err)
	}
	if offset != 0 {
		t.Errorf("read %d bytes, want 0", offset)
	}
}
