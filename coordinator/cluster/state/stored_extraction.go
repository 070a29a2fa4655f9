package state

import (
	"path"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// storedExtraction returns the value of wire.Assignment.Stored for a stage. Each edit of a source's settings starts a series
// named extract/JOB/HASH, so it searches all series of the job.
func (v *View) storedExtraction(s *wire.Stage) *wire.StoredExtraction {
	if s.Kind != stagekind.Extract || s.Line == "" || v.Level() < featurelevel.KeptAnswers {
		return nil
	}
	var newest *wire.LatestResult
	for latest := range eachRecord[wire.LatestResult](v, tableLatestResults, "id") {
		isNewer := newest == nil || latest.ModifyIndex > newest.ModifyIndex
		if isNewer && path.Dir(latest.Line) == path.Dir(s.Line) {
			newest = latest
		}
	}
	if newest == nil || newest.Outputs["extraction"] == "" {
		return nil
	}

	stored := &wire.StoredExtraction{
		Hash:    newest.Outputs["extraction"],
		Lookup:  newest.Inputs["lookup"],
		Discard: s.Fresh && s.Inputs[baseInput] == "", // a retry also sets Fresh, but keeps the input
	}
	if newest.Line == s.Line {
		stored.Settings = s.Settings
	} else if producer, ok := v.Stage(nil, newest.Job, newest.Stage); ok {
		stored.Settings = producer.Settings
	}
	return stored
}
