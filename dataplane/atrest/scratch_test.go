package atrest

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
)

func TestScratch_IsUnlinkedAndEncrypted(t *testing.T) {
	dir := t.TempDir()
	s, err := NewScratch(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close() //nolint:errcheck // nothing is lost if Close fails
	blocks := []string{"student 17", "", strings.Repeat("student 18", 9_000), "student 17"}
	var extents []Extent
	for _, b := range blocks {
		at, err := s.Append([]byte(b))
		if err != nil {
			t.Fatal(err)
		}
		extents = append(extents, at)
	}
	for _, k := range []int{2, 0, 3, 1} {
		if got, err := s.Read([]byte("before"), extents[k]); err != nil || string(got) != "before"+blocks[k] {
			t.Errorf("block %d: %.20q, %v", k, got, err)
		}
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) > 0 {
		t.Errorf("a kill would leave %v (%v)", names, err)
	}
	stored, err := io.ReadAll(s.file)
	if err != nil || bytes.Contains(stored, []byte("student")) || bytes.Count(stored, stored[:len(blocks[0])]) != 1 {
		t.Errorf("the file shows a student, or that two blocks are equal (%v)", err)
	}
	if _, err := s.file.WriteAt([]byte{^stored[0]}, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Read(nil, extents[0]); !errors.Is(err, ErrCorrupt) {
		t.Errorf("an altered block: %v", err)
	}
}
