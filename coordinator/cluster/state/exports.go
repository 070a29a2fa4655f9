package state

import (
	"encoding/json"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// exportRecord records an export. It is never deleted, because the exported file outlives its job.
type exportRecord struct {
	wire.Export
	Dataset string `json:"dataset"` // the source of the file; an erasure does not replace this hash
	Index   uint64 `json:"index"`

	// The remaining fields require feature level 26.

	// Superset is a later dataset with all students of Dataset, apart from those in tableExportedStudents. It may be noStudents.
	Superset string `json:"superset,omitempty"`
	// Unfiltered means that a command read a file as it is stored, including students whose erasure was in progress.
	Unfiltered bool `json:"unfiltered,omitempty"`
	// Recorded is the Raft index at which an upgrade added the record. Dataset may lack the students who were erased before.
	Recorded uint64 `json:"recorded,omitempty"`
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

// putExport records an export that begins now.
func (t *tx) putExport(e wire.Export, dataset string) {
	e.Time = t.now
	t.putExportRecord(exportRecord{Export: e, Dataset: dataset, Index: t.index})
}

// putExportRecord stores a record, unless an identical export is already recorded. One record is enough, because a repeated
// export cannot contain additional students.
func (t *tx) putExportRecord(e exportRecord) {
	if t.exists(tableExports, "id", e.Job, e.Location, e.Actor, e.Dataset, e.Content) {
		return
	}
	if t.level() >= featurelevel.RoutineErasure {
		e.Pipeline = t.view().exportingPipeline(&e)
	}
	t.put(tableExports, &e)
}

// exportingPipeline returns wire.Export.Pipeline, also for a record that lacks the field.
func (v *View) exportingPipeline(e *exportRecord) string {
	if e.Pipeline != "" {
		return e.Pipeline
	}
	if j, ok := v.Job(nil, e.Job); ok {
		return j.Name
	}
	if d, ok := v.Dataset(nil, e.Dataset); ok && e.Job == "" {
		return d.Name
	}
	if end := strings.LastIndex(e.Job, "-"); end > 0 {
		return e.Job[:end] // a job's ID is its name and a suffix
	}
	return e.Job
}
