package table

import (
	"strings"

	"cohort/dataplane/table/schema"
)

// A FileStamper finds out how late each file is. lake.Events implements it.
type FileStamper interface {
	// BeginStampedFile is called before the rows of each file.
	BeginStampedFile(name string)
	// NoteRow is called for each row that has a valid time and revision, even if the row is excluded or otherwise invalid.
	NoteRow(time, revision int64)
}

// noteRow passes the current row to r.Files. isEvent says whether the mapper has converted the row.
func (r *Reader) noteRow(v *schema.Values, isEvent bool) {
	if isEvent {
		r.Files.NoteRow(r.event.Time, r.event.Updated)
		return
	}
	time, fault := r.parseTime(strings.TrimSpace(v[schema.FieldTime]))
	if fault != nil {
		return
	}
	if revision, fault := r.parseUpdated(strings.TrimSpace(v[schema.FieldUpdated])); fault == nil {
		r.Files.NoteRow(time, revision)
	}
}
