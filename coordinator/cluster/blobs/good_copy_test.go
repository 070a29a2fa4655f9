package blobs_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cohort/dataplane/lake"
)

func TestFindGoodCopy_AsksEveryCoordinator(t *testing.T) {
	t.Parallel()
	all := cluster(t, 3)
	hash, err := lake.Write(t.Context(), all[2].DirStore, []byte("content"))
	if err != nil {
		t.Fatal(err)
	}
	check := func(when, wantHolder string, wantErr error) {
		t.Helper()
		if holder, err := all[0].store.FindGoodCopy(t.Context(), hash); holder != wantHolder || !errors.Is(err, wantErr) {
			t.Errorf("%s: got %q, %v; want %q, %v", when, holder, err, wantHolder, wantErr)
		}
	}
	check("a minority has a good copy", "c3", nil)
	all[2].down = true
	check("that coordinator is down", "", errDown)
	all[2].down = false
	if err := os.WriteFile(filepath.Join(all[2].dir, hash[:2], hash), []byte("corrupt"), 0o600); err != nil {
		t.Fatal(err)
	}
	check("the only copy is corrupt", "", nil)
}
