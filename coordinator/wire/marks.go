package wire

import (
	"fmt"
	"regexp"
	"unicode/utf8"
)

// JobMarks are users' annotations of a job. They do not affect how it runs.
type JobMarks struct {
	Nickname string `json:"nickname,omitempty"` // chosen by a user; replaces the nickname derived from the id
	Note     string `json:"note,omitempty"`
	Starred  bool   `json:"starred,omitempty"` // retention rules never delete a starred job
	// Dismissed means that the job's failure, or its unpromoted model, no longer needs attention. A retry clears it.
	Dismissed bool `json:"dismissed,omitempty"`
}

// MarkJob changes a job's annotations. A null field is left unchanged, and an empty string clears the annotation.
type MarkJob struct {
	Job       string  `json:"job,omitempty"` // the API takes it from the path
	Nickname  *string `json:"nickname,omitempty"`
	Note      *string `json:"note,omitempty"`
	Starred   *bool   `json:"starred,omitempty"`
	Dismissed *bool   `json:"dismissed,omitempty"`
}

// maxJobNoteLength is the maximum length of a job's note, in characters. It is small because job lists include the notes.
const maxJobNoteLength = 2000

var nicknamePattern = regexp.MustCompile(`^[\pL\pN][\pL\pN._-]{0,39}$`)

// Validate returns an error with CodeInvalid if the command changes nothing, or if its nickname or note is invalid.
func (m MarkJob) Validate() error {
	fault := ""
	switch {
	case m == MarkJob{Job: m.Job}:
		fault = "nothing to change: set nickname, note, starred or dismissed"
	case m.Nickname != nil && *m.Nickname != "" && !nicknamePattern.MatchString(*m.Nickname):
		fault = fmt.Sprintf("nickname %.60q is invalid: use up to 40 letters, digits, dots and dashes, such as long-windows", *m.Nickname)
	case m.Note != nil && utf8.RuneCountInString(*m.Note) > maxJobNoteLength:
		fault = fmt.Sprintf("note has %d characters, but the maximum is %d", utf8.RuneCountInString(*m.Note), maxJobNoteLength)
	default:
		return nil
	}
	return &Error{Code: CodeInvalid, Message: fault}
}
