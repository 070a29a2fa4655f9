package extract

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// storedRunsDir has what pipelines stored at old feature levels, as gzipped JSON of storedRuns. The files are never
// regenerated, because they must outlive the code that wrote them.
const storedRunsDir = "testdata/runs"

// storedRuns is the state of a pipeline after its runs at an old feature level.
type storedRuns struct {
	Blobs    [][]byte
	Files    []storedFile // of the lake
	Settings wire.ExtractSettings
	Outputs  map[string]string // of the last extraction

	// These fields are those of revisedSeries.
	Sent      int
	Stored    *wire.StoredExtraction
	Validated string
	Accepted  wire.TaskResult
}

type storedFile struct {
	Name, Text string
	Modified   time.Time
}

// loadRuns reads a file of storedRunsDir, and stores its blobs.
func (b *stageRunner) loadRuns(name string) (runs storedRuns) {
	b.t.Helper()
	packed, err := os.ReadFile(filepath.Join(storedRunsDir, name+".json.gz"))
	b.mustSucceed(err)
	text, err := gzip.NewReader(bytes.NewReader(packed))
	b.mustSucceed(err)
	b.mustSucceed(json.NewDecoder(text).Decode(&runs))
	for _, blob := range runs.Blobs {
		b.put(string(blob))
	}
	return runs
}

// openStoredSeries continues a pipeline of storedRunsDir at today's level, and returns the outputs of its last extraction.
// The stored settings name the lake by a relative path, so the test changes its working directory and cannot be parallel.
func openStoredSeries(t *testing.T, name string) (p *revisedSeries, outputs map[string]string) {
	t.Helper()
	p = newRevisedSeries(t, "lake", "")
	runs := p.loadRuns(name)
	p.settings = runs.Settings
	p.sent = runs.Sent
	p.stored = runs.Stored
	p.validated = runs.Validated
	p.accepted = runs.Accepted

	t.Chdir(t.TempDir())
	p.mustSucceed(os.Mkdir(p.settings.Source.Lake.URL, 0o700))
	for _, file := range runs.Files {
		path := filepath.Join(p.settings.Source.Lake.URL, file.Name)
		p.mustSucceed(os.WriteFile(path, []byte(file.Text), 0o600))
		p.mustSucceed(os.Chtimes(path, file.Modified, file.Modified))
	}
	return p, runs.Outputs
}
