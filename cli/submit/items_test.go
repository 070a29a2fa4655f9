package submit

import (
	"os"
	"path/filepath"
	"testing"
)

// If a log has the default item column, the job must keep reading that column. Otherwise the log's dataset ID would
// change.
func TestJobText_ReadsDefaultItemOnlyIfPresent(t *testing.T) {
	t.Parallel()
	const job = "name: a\ndata: {events: e.csv, columns: {student: u, skill: k, correct: c, time: t}}\nmodel: {kind: rekt}\n"
	for log, want := range map[string]string{
		"u,k,c,t,problem_id\nada,s,1,1,p\n": "problem_id",
		"u,k,c,t,Problem ID\nada,s,1,1,p\n": "problem_id",
		"u,k,c,t\nada,s,1,1\n":              "",
	} {
		f := JobText{Name: "job.yaml", Dir: t.TempDir(), text: []byte(job)}
		if err := os.WriteFile(filepath.Join(f.Dir, "e.csv"), []byte(log), 0o600); err != nil {
			t.Fatal(err)
		}
		spec, dropped, err := f.Parse(t.Context(), nil)
		if got := spec.Data.Columns.Item; err != nil || got != want || dropped != (want == "") {
			t.Errorf("%q: got item %q, dropped %t, error %v; want item %q", log, got, dropped, err, want)
		}
	}
}
