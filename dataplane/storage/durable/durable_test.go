package durable_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane/storage/durable"
	"cohort/dataplane/storage/durable/durabletest"
)

// After a power failure at any point, the file has its complete old or new content. Once Replace has returned,
// the new content survives.
func TestReplace_IsAtomicAcrossPowerFailure(t *testing.T) {
	t.Parallel()
	const before, after = "before", "after"
	for _, keepNames := range []bool{false, true} {
		for operations, cut := 0, true; cut; operations++ {
			path := filepath.Join(t.TempDir(), "file")
			disk := durabletest.New(operations)
			for _, text := range []string{before, after} {
				err := durable.Replace(disk, path, func(w io.Writer) error {
					_, err := io.Copy(w, strings.NewReader(text))
					return err
				})
				if cut = err != nil; cut {
					disk.Restart(t, keepNames)
					checkOneOf(t, path, fmt.Sprintf("after %d operations, names kept %t", operations, keepNames), text == after, before, after)
					break
				}
			}
		}
	}
}

func checkOneOf(t *testing.T, path, when string, exists bool, texts ...string) {
	t.Helper()
	got, err := os.ReadFile(path)
	if !exists && errors.Is(err, os.ErrNotExist) {
		return
	}
	if !slices.Contains(texts, string(got)) {
		t.Errorf("%s: the file has %q, %v", when, got, err)
	}
}

// A failed write leaves the file unchanged, and leaves no temporary file behind.
func TestReplace_FailedWriteLeavesFileUnchanged(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	if err := durable.WriteFile(durable.OS{}, path, []byte("before")); err != nil {
		t.Fatal(err)
	}
	broken := errors.New("broken")
	if err := durable.Replace(durable.OS{}, path, func(io.Writer) error { return broken }); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
	all, err := os.ReadDir(dir)
	if text, _ := os.ReadFile(path); err != nil || len(all) != 1 || string(text) != "before" {
		t.Errorf("%q among %v, %v", text, all, err)
	}
}
