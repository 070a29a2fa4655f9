package lake

import (
	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// stampedFile is a file whose records get a dataplane.FileStamp.
type stampedFile struct {
	Name    string
	Recency int64 // see decision.RowRecency
}

// BeginStampedFile is like BeginFile, and sets Event.File in those of the file's events that have an ID and no stamp. A collection must
// not use both methods.
func (e *Events) BeginStampedFile(name string) {
	e.BeginFile()
	e.stamped = append(e.stamped, stampedFile{Name: name})
}

// NoteRow notes the time and the revision of a row in the current stamped file. The caller must also note the rows that it does not
// add, so that the stamp does not depend on filters or erasures.
func (e *Events) NoteRow(time, revision int64) {
	file := &e.stamped[len(e.stamped)-1]
	file.Recency = max(file.Recency, decision.RowRecency(time, revision))
}

// fileStamps returns the stamps of the files, by number. It returns nil if the files are not stamped.
func (e *Events) fileStamps() (stamps []dataplane.FileStamp) {
	if len(e.stamped) == 0 {
		return nil
	}
	stamps = append(stamps, 0) // for events that precede the first file
	for _, file := range e.stamped {
		stamps = append(stamps, decision.NewFileStamp(file.Name, file.Recency))
	}
	return stamps
}
