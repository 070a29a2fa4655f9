package durable

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestEagerWriter_WritesAllBytes(t *testing.T) {
	t.Parallel()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	w, want := NewEagerWriter(f), bytes.Repeat([]byte("1234567"), eagerBytes/6)
	_, first := w.Write(want[:eagerBytes+1])
	_, second := w.Write(want[eagerBytes+1:])
	if err := errors.Join(first, second, f.Close()); err != nil || w.started != eagerBytes {
		t.Fatalf("%d bytes were passed to the disk, want %d: %v", w.started, eagerBytes, err)
	}
	if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the file has %d bytes, want %d equal ones: %v", len(got), len(want), err)
	}
}
