package state

import (
	"cmp"
	"encoding/json"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// exportRecord records an export. It is never deleted, because the exported file outlives its job.
type exportRecord struct {
	wire.Export
	Dataset string `json:"dataset"` // the source of the file; an erasure does not replace this hash
	Index   uint64 `json:"index"`
}

func exportKey(e *exportRecord) []byte {
	return textKey(e.Job, e.Location, e.Actor, e.Dataset, e.Content)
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

// recordTableInputs records the tables that an exec stage is about to read, because its command can send them anywhere.
func (t *tx) recordTableInputs(s *wire.Stage) {
	dataset := s.Resolved[wire.DatasetInput]
	for _, in := range s.ExecSettings().Tables {
		export := wire.Export{Job: s.Job, Location: "stage " + s.Name, Content: wire.DescribeTable(in.Table, dataset)}
		t.putExport(export, dataset)
	}
}

// recordDownload records a download, for erasure certificates.
func (t *tx) recordDownload(c wire.RecordDownload) (string, *wire.Error) {
	if c.Content != "" && t.level() < featurelevel.TableExports {
		return "", refuseWith(wire.CodeConflict, "exporting a table requires a finished cluster upgrade")
	}
	if c.Content == "" && t.job(c.Job) == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	t.putExport(wire.Export{Job: c.Job, Location: wire.Download, Actor: t.actor, Content: c.Content}, c.Dataset)
	return c.Job, nil
}

// putExport records an export, unless an identical export is already recorded. One record is enough, because a repeated
// export cannot contain additional students.
func (t *tx) putExport(e wire.Export, dataset string) {
	e.Time = t.now
	if !t.exists(tableExports, "id", e.Job, e.Location, e.Actor, dataset, e.Content) {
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
