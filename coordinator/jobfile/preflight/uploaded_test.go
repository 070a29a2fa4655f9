package preflight_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/jobfile/preflight"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func TestApply_AdaptsJobToUploadedLog(t *testing.T) {
	t.Parallel()
	const withItems, withoutItems = "u,k,c,t,problem_id\nmia,s,1,1,p\n", "u,k,c,t\nmia,s,1,1\n"
	for name, c := range map[string]struct {
		log, file, events  string
		wantItem, wantFile string
	}{
		"ordinary log":        {log: withItems, file: "all.csv", events: "file", wantItem: "problem_id", wantFile: "all.csv"},
		"no item column":      {log: withoutItems, file: "all.csv", events: "file", wantFile: "all.csv"},
		"named after student": {log: withItems, file: "mia.csv", events: "file", wantItem: "problem_id", wantFile: "events"},
		"both":                {log: withoutItems, file: "mia.csv", events: "file", wantFile: "events"},
		"directory":           {log: withoutItems, file: "mia", events: "directory", wantFile: "mia"},
		"earlier upload":      {log: withoutItems, file: "mia.csv", wantItem: "problem_id", wantFile: "mia.csv"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			blobs, err := lake.OpenCache(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			hash, _, err := blobs.Put(t.Context(), strings.NewReader(c.log))
			if err != nil {
				t.Fatal(err)
			}
			job := "name: a\nmodel: {kind: rekt}\ndata: {events: 'sha256:" + hash + "', events_name: " + c.file +
				", columns: {student: u, skill: k, correct: c, time: t}}\n"

			text, warnings, err := preflight.Apply(t.Context(), blobs, job, &wire.Preflight{Events: c.events}, time.Time{})
			if err != nil {
				t.Fatal(err)
			}
			spec, err := jobfile.ParseSpec("job file", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			if got := spec.Data.Columns.Item; got != c.wantItem {
				t.Errorf("item column = %q, want %q", got, c.wantItem)
			}
			if got, want := slices.Contains(warnings, preflight.NoItemNote), c.wantItem == ""; got != want {
				t.Errorf("warnings %q mention the item column: %t, want %t", warnings, got, want)
			}
			if got := spec.Data.EventsName; got != c.wantFile {
				t.Errorf("events_name = %q, want %q", got, c.wantFile)
			}
			if has, err := blobs.Has(t.Context(), strings.TrimPrefix(spec.Data.Events, "sha256:")); !has {
				t.Errorf("events %s are not stored (error: %v), want a stored blob", spec.Data.Events, err)
			}
		})
	}
}
