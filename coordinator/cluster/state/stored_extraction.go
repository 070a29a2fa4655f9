package state

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"path"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// ExtractionSeries returns the Stage.Line of a job's extractions with the given wire.ExtractSettings.
func ExtractionSeries(jobName string, settings json.RawMessage) string {
	sum := sha256.Sum256(append([]byte{1}, settings...))
	return "extract/" + jobName + "/" + hex.EncodeToString(sum[:8])
}

// storedExtraction returns the value of wire.Assignment.Stored for a stage.
func (v *View) storedExtraction(s *wire.Stage) *wire.StoredExtraction {
	if s.Kind != stagekind.Extract || v.Level() < featurelevel.KeptAnswers {
		return nil
	}
	line := s.Line
	var newest *wire.LatestResult
	// A backfill or a benchmark asks for a base, but is in no series. It prefers the series with its settings to a later trial.
	if j, ok := v.Job(nil, s.Job); ok && line == "" && s.Inputs[baseInput] != "" {
		line = ExtractionSeries(strings.TrimSuffix(j.Name, wire.BenchmarkSuffix), s.Settings)
		newest = firstRecord[wire.LatestResult](v.txn, tableLatestResults, "id", line)
	}
	if newest == nil && line != "" {
		newest = v.newestExtraction(line)
	}
	settings := s.Settings // of the series line
	if r := v.renameOf(s); r != nil && r.inherits && line != "" {
		newest = r.feeder.stored
		line = newest.Line
		settings = r.feeder.extract.Settings
	}
	if newest == nil || newest.Outputs["extraction"] == "" {
		return nil
	}

	stored := &wire.StoredExtraction{
		Hash:    newest.Outputs["extraction"],
		Lookup:  newest.Inputs["lookup"],
		Discard: s.Fresh && s.Inputs[baseInput] == "", // a retry also sets Fresh, but has the input; see keepStoredAnswers
	}
	if newest.Line == line {
		stored.Settings = settings
	} else if producer, ok := v.Stage(nil, newest.Job, newest.Stage); ok {
		stored.Settings = producer.Settings
	}
	return stored
}

// newestExtraction returns the newest result of all series of the job that line belongs to, or nil. Each edit of a source's
// settings starts a series.
func (v *View) newestExtraction(line string) (newest *wire.LatestResult) {
	for latest := range eachRecord[wire.LatestResult](v, tableLatestResults, "id") {
		isNewer := newest == nil || latest.ModifyIndex > newest.ModifyIndex
		if isNewer && path.Dir(latest.Line) == path.Dir(line) {
			newest = latest
		}
	}
	return newest
}

// keepStoredAnswers gives a completed extraction a base before it is retried, so that a fresh run discards answers only once.
func (t *tx) keepStoredAnswers(s *wire.Stage) {
	if s.Kind != stagekind.Extract || s.Status != wire.Done || s.Line == "" || t.level() < featurelevel.ChangingTables {
		return
	}
	var set wire.ExtractSettings
	if err := json.Unmarshal(s.Settings, &set); err != nil || !set.Source.KeepsExpiredAnswers() {
		return
	}
	inputs := map[string]string{baseInput: markUnkeyed + "extraction"}
	maps.Copy(inputs, s.Inputs)
	s.Inputs = inputs
}
