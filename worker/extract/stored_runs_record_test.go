package extract

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
)

// recordedBlobs remembers every blob that it stores.
type recordedBlobs struct {
	*lake.Memory
	hashes chan string
}

func (r recordedBlobs) Put(ctx context.Context, content io.Reader) (string, int64, error) {
	hash, size, err := r.Memory.Put(ctx, content)
	r.hashes <- hash
	return hash, size, err
}

type recorder struct {
	*revisedSeries
	outputs map[string]string
	clock   time.Time
}

// age gives each new file a modification time in the distant past.
func (r *recorder) age() {
	files, _ := filepath.Glob("lake/*")
	for _, path := range files {
		info, err := os.Stat(path)
		r.mustSucceed(err)
		if info.ModTime().After(r.clock) {
			r.clock = r.clock.Add(time.Hour)
			r.mustSucceed(os.Chtimes(path, r.clock, r.clock))
		}
	}
}

func (r *recorder) run()      { r.age(); r.outputs = r.extract().Outputs }
func (r *recorder) validate() { r.age(); r.mustSucceed(r.runPipeline()) }

func TestStoredRuns_Record(t *testing.T) {
	if os.Getenv("COHORT_UPDATE") == "" {
		t.Skip("runs only with COHORT_UPDATE=1")
	}
	dir, _ := filepath.Abs(storedRunsDir)
	save := func(name string, level int, updated string, steps func(*recorder)) {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			r := &recorder{revisedSeries: newRevisedSeries(t, "lake", updated), clock: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)}
			blobs := recordedBlobs{lake.NewMemory(), make(chan string, 10000)}
			r.env.Blobs = blobs
			r.level = level
			r.settings.Source.Lake.URL = "lake"
			r.mustSucceed(os.Mkdir("lake", 0o700))
			steps(r)
			runs := storedRuns{Settings: r.settings, Outputs: r.outputs, Sent: r.sent, Stored: r.stored, Validated: r.validated, Accepted: r.accepted}
			close(blobs.hashes)
			seen := map[string]bool{}
			for hash := range blobs.hashes {
				if !seen[hash] {
					seen[hash] = true
					content, err := blobs.Get(t.Context(), hash)
					r.mustSucceed(err)
					blob, err := io.ReadAll(content)
					r.mustSucceed(err)
					runs.Blobs = append(runs.Blobs, blob)
				}
			}
			files, _ := filepath.Glob("lake/*")
			for _, path := range files {
				text, err := os.ReadFile(path)
				r.mustSucceed(err)
				info, err := os.Stat(path)
				r.mustSucceed(err)
				runs.Files = append(runs.Files, storedFile{info.Name(), string(text), info.ModTime().UTC()})
			}
			var packed bytes.Buffer
			w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
			_, _ = w.Write(r.encode(runs))
			r.mustSucceed(w.Close())
			r.mustSucceed(os.MkdirAll(dir, 0o755))
			r.mustSucceed(os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-level-%d.json.gz", name, level)), packed.Bytes(), 0o644))
		})
	}
	for _, level := range []int{featurelevel.Revisions - 1, featurelevel.Revisions} {
		save("retagged", level, "updated", func(r *recorder) {
			r.send(mistagged(week(1)))
			r.run()
			r.send(resent(week(1)))
			r.run()
		})
	}
	save("second-skills", featurelevel.Revisions-1, "updated", func(r *recorder) {
		records := withSecondSkill(week(1), 1)
		r.send(records[:100])
		r.send(records[100:])
		r.validate()
	})
	save("team", featurelevel.StoredRecords-1, "updated", func(r *recorder) {
		r.send(resent(teamWeek()))
		r.run()
	})
	save("half-credit", featurelevel.StoredRecords-1, "updated", func(r *recorder) {
		r.send(resent(week(1)))
		r.run()
		r.sendHalfCredit(resent(resent(week(1)))[:1])
		r.run()
	})
	save("expired-week", featurelevel.StoredRecords-1, "", func(r *recorder) {
		r.send(week(1))
		r.validate()
		r.expireLake()
		r.send(week(2))
		r.validate()
	})
	save("withdrawn-consent", featurelevel.RepeatedExports-1, "updated", func(r *recorder) {
		r.settings.Filter = []settings.Filter{{Column: "consent", Keep: []string{"yes"}}}
		r.export("1.csv", "", week(1))
		r.run()
		r.export("2.csv", "u7", week(1), week(2))
		r.run()
	})
	save("filter-case", featurelevel.StrictReading-1, "", func(r *recorder) {
		r.settings.Columns.ID = ""
		r.settings.Filter = []settings.Filter{{Column: "id", Drop: []string{"no"}}}
		r.send(slices.Concat(week(1), edited(week(2), func(r *record) { r.ID = "No" })))
		r.run()
	})
	save("first-release", 1, "", func(r *recorder) {
		r.settings.ImportSettings = importSettings()
		r.settings.FoldFile, r.settings.FoldStudent, r.settings.FoldColumn = "", "", ""
		writeLakeFile(r.t, r.settings, 1, "user,problem,skill,correct,time\n7.0,p1,s1,1,1\n")
		r.age()
		result, _, err := r.extractDirAs(1, r.settings, "", "", "")
		r.mustSucceed(err)
		r.outputs = result.Outputs
	})
	for _, level := range []int{featurelevel.CheckedExports, featurelevel.JoinedAnswers} {
		save("history", level, "", func(r *recorder) {
			l := &attemptLog{t: r.t, blobs: r.env.Blobs}
			l.add("ann", "late", "s1", true)
			l.waits[0].Time = 1_767_312_000_000_000
			r.env.Attempts = l.seal
			r.settings.ImportSettings = importSettings()
			r.settings.Source = settings.Source{Kind: settings.Attempts}
			export := r.put(historyExport)
			result, err := r.runAs(extractVersionAt(level), stagekind.Extract, r.settings, map[string]string{"events": export})
			r.mustSucceed(err)
			r.outputs = result.Outputs
		})
	}
}
