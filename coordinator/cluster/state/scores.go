package state

import (
	"cmp"
	"encoding/json"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// exportRecord records an export of scores. It is never deleted, because the exported file outlives its job.
type exportRecord struct {
	wire.Export
	Dataset string `json:"dataset"` // the dataset that was scored; an erasure does not replace this hash
	Index   uint64 `json:"index"`
}

func exportKey(e *exportRecord) []byte { return textKey(e.Job, e.Location, e.Actor, e.Dataset) }

// prepareScoring finishes setting up a score or export stage whose inputs were just resolved. It ignores other stages.
func (t *tx) prepareScoring(s *wire.Stage) {
	if s.Kind == stagekind.Score {
		t.selectScoredVersion(s)
	}
	if s.Kind == stagekind.Export {
		t.recordExportStage(s)
	}
}

// recordExportStage records the export of a stage that has a destination. It runs before the upload, because a task may
// write the file and never report it.
func (t *tx) recordExportStage(s *wire.Stage) {
	var settings wire.ExportSettings
	if err := json.Unmarshal(s.Settings, &settings); err != nil || settings.To == "" {
		return
	}
	export := wire.Export{Job: s.Job, Location: settings.Location(s.Job)}
	t.putExport(export, s.Resolved["dataset"])
}

// selectScoredVersion writes the selected version into the settings and resolved inputs of a score stage.
func (t *tx) selectScoredVersion(s *wire.Stage) {
	var settings wire.ScoreSettings
	if json.Unmarshal(s.Settings, &settings) != nil {
		return // the tasks report the error
	}
	settings.Selected = nil
	if v, ok := t.view().ScoredVersion(settings); ok && v.HasWeights() {
		settings.Selected = &wire.ServeSettings{Model: v.Model, Version: v.Version, Signature: v.Signature}
		if key := firstRecord[wire.SigningKey](t.Txn, tableKeys, "id", v.Key); key != nil {
			settings.Selected.Public = key.Public
		}
		s.Resolved["manifest"] = v.Manifest
		s.Resolved["weights"] = v.Weights
	}
	s.Settings = must(json.Marshal(settings))
}

// ScoredVersion returns the version that a score stage would use if it became ready now.
func (v *View) ScoredVersion(settings wire.ScoreSettings) (*wire.ModelVersion, bool) {
	for _, name := range settings.Versions {
		if found, ok := v.VersionNamed(nil, settings.Model, name); ok {
			return found, true
		}
	}
	return nil, false
}

// recordDownload records a download of a job's scores or predictions, for erasure certificates.
func (t *tx) recordDownload(c wire.RecordDownload) (string, *wire.Error) {
	if t.job(c.Job) == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	t.putExport(wire.Export{Job: c.Job, Location: wire.Download, Actor: t.actor}, c.Dataset)
	return c.Job, nil
}

// putExport records an export, unless an identical export is already recorded. One record is enough, because a repeated
// export cannot contain additional students.
func (t *tx) putExport(e wire.Export, dataset string) {
	e.Time = t.now
	if !t.exists(tableExports, "id", e.Job, e.Location, e.Actor, dataset) {
		t.put(tableExports, &exportRecord{Export: e, Dataset: dataset, Index: t.index})
	}
}

// ExportsWith returns the exports that may contain a student whose erasure is finished, oldest first.
//
// It leaves out two kinds of exports. An export that began after the erasure request omits the student. An export whose
// dataset still exists never contained the student, because the erasure would have replaced that dataset.
func (v *View) ExportsWith(student *wire.ForgottenStudent) (all []wire.Export) {
	for e := range eachRecord[exportRecord](v, tableExports, "id") {
		_, datasetExists := v.Dataset(nil, e.Dataset)
		beganBeforeRequest := e.Index < student.CreateIndex || e.Time < student.Requested
		if beganBeforeRequest && !datasetExists {
			all = append(all, e.Export)
		}
	}
	slices.SortStableFunc(all, func(a, b wire.Export) int { return cmp.Compare(a.Time, b.Time) })
	return all
}
