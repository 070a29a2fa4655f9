//go:build interop

package systemtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"
)

// pandas, pyarrow and DuckDB write the same log in every format and directory layout. All copies must get the same
// dataset ID, whether "data import" or a lake source reads them.
func TestInteropLayouts_GiveTheSameDatasetID(t *testing.T) {
	root, url := t.TempDir(), startCluster(t, 1).URL()
	var layouts map[string]map[string]string
	peer(t, "layouts_peer.py", map[string]string{"dir": root}, &layouts)
	want := datasetID(t, cohort(t, "", nil, "data", "import", filepath.Join(root, "pandas-csv", "log.csv"), "-o", "json", "--addr", url))
	for n, name := range slices.Sorted(maps.Keys(layouts)) {
		t.Run(name, func(t *testing.T) {
			dir, args := filepath.Join(root, name), []string{"-o", "json", "--addr", url}
			for key, value := range layouts[name] {
				if key != "layout" && key != "encoding" {
					key = "columns." + key
				}
				args = append(args, "--set", "data."+key+"="+value)
			}
			imported := slices.Concat([]string{"data", "import", dir}, args)
			if student := layouts[name]["student"]; student != "" {
				imported = append(imported, "--student", student)
			}
			if got := datasetID(t, cohort(t, "", nil, imported...)); got != want {
				t.Errorf("data import: got dataset %s, want %s", got, want)
			}
			// The log fails the freshness gate, which conveniently stops the pipeline once it has read the data.
			job := fmt.Sprintf(`{name: lake%d, kind: pipeline, source: {kind: lake, lake: {url: %q, pattern: "**"}}, validate: {freshness: 1h},
				data: {columns: {student: student, item: item, skill: skill, correct: correct, time: timestamp}}}`, n, dir)
			if got := datasetID(t, cohort(t, job, nil, slices.Concat([]string{"job", "run", "-"}, args)...)); got != want {
				t.Errorf("lake source: got dataset %s, want %s", got, want)
			}
		})
	}
	if len(layouts) < 30 {
		t.Errorf("got %d layouts, want at least 30", len(layouts))
	}
}

// datasetID returns the dataset ID from a command's JSON output of a job.
func datasetID(t *testing.T, o outcome) string {
	t.Helper()
	var job struct {
		Result struct{ Dataset struct{ ID string } }
	}
	if err := json.Unmarshal([]byte(o.out), &job); err != nil || job.Result.Dataset.ID == "" {
		t.Fatalf("no dataset (%v): exit code %d: %s", err, o.code, o.err)
	}
	return job.Result.Dataset.ID
}
