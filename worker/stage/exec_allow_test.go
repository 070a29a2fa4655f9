//go:build linux

package stage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPrograms_ListsNamesAndPaths(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	for _, dir := range []string{first, second} {
		if err := os.WriteFile(filepath.Join(dir, "tool"), nil, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", first+":"+second+"/")
	anyDirectory := filepath.Dir(first) + "/*/py*"
	for entry, want := range map[string][]string{
		"tool":          {first + "/tool", "tool"},
		"missing":       {"missing"},
		second + "/py*": {second + "/py*", "py*"},
		anyDirectory:    {anyDirectory, "py*"},
		"/opt/etl/*":    {"/opt/etl/*"},
	} {
		if diff := cmp.Diff(want, Programs([]string{entry})); diff != "" {
			t.Errorf("programs of %s (-want +got):\n%s", entry, diff)
		}
	}
}
