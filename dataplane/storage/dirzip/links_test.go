package dirzip_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/storage/dirzip"
)

func TestOutsideLinks_FindsOnlyLinksThatAddFilesFromElsewhere(t *testing.T) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	t.Chdir(top)
	must(t, os.MkdirAll("src/sub", 0o700), os.Mkdir("src-data", 0o700), os.WriteFile("src-data/log.csv", nil, 0o600))
	for link, target := range map[string]string{
		"src/data":        "../src-data",
		"src/sub/log":     top + "/src-data/log.csv",
		"src/through":     "data/log.csv",
		"src-data/latest": "log.csv",
		"src/broken":      "../missing",
		"src/device":      os.DevNull,
		"src/omitted":     "../src-data",
		"src/inside":      top + "/src/sub/empty",
		"alias":           "src",
		"shortcut":        "src/sub",
	} {
		must(t, os.Symlink(target, link))
	}
	must(t, os.Mkdir("src/sub/empty", 0o700))
	t.Chdir(top + "/shortcut")
	filter := func(name string, _ error) (bool, error) { return name != "omitted", nil }
	want := []dirzip.Link{
		{Name: "data", Target: top + "/src-data"},
		{Name: "sub/log", Target: top + "/src-data/log.csv"},
		{Name: "through", Target: top + "/src-data/log.csv"},
	}

	for _, dir := range []string{top + "/src", top + "/alias", ".."} {
		got, err := dirzip.OutsideLinks(dir, filter)
		must(t, err)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("links of %s (-want +got):\n%s", dir, diff)
		}
	}
}
