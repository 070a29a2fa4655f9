package wire

import (
	"fmt"
	"regexp"
	"unicode/utf8"
)

// JobMarks are what people have said of a job. They have no part in what it does.
type JobMarks struct {
	Nickname string `json:"nickname,omitempty"` // chosen by a person, in place of the one that follows from the id
	Note     string `json:"note,omitempty"`
	Starred  bool   `json:"starred,omitempty"` // no rule of retention deletes the job
	// Dismissed says that the job's failure, or its model that is not in production, needs no person. A retry clears it.
	Dismissed bool `json:"dismissed,omitempty"`
}

// MarkJob changes the marks of a job. A field that is nil stays as it is, and an empty text takes a mark away.
type MarkJob struct {
	Job       string  `json:"job,omitempty"` // the API takes it from the path
	Nickname  *string `json:"nickname,omitempty"`
	Note      *string `json:"note,omitempty"`
	Starred   *bool   `json:"starred,omitempty"`
	Dismissed *bool   `json:"dismissed,omitempty"`
}

// longestJobNote bounds a job's note, in characters. Lists of jobs have the notes.
const longestJobNote = 2000

var nicknamePattern = regexp.MustCompile(`^[\pL\pN][\pL\pN._-]{0,39}$`)

// Validate returns an error with CodeInvalid unless the command changes something, and its texts are allowed.
func (m MarkJob) Validate() error {
	fault := ""
	switch {
	case m == MarkJob{Job: m.Job}:
		fault = "nothing to change: give nickname, note, starred or dismissed"
	case m.Nickname != nil && *m.Nickname != "" && !nicknamePattern.MatchString(*m.Nickname):
		fault = fmt.Sprintf("nickname %.60q is not up to 40 letters, digits, dots and dashes, such as long-windows", *m.Nickname)
	case m.Note != nil && utf8.RuneCountInString(*m.Note) > longestJobNote:
		fault = fmt.Sprintf("note has %d characters, at most %d are kept", utf8.RuneCountInString(*m.Note), longestJobNote)
	default:
		return nil
	}
	return &Error{Code: CodeInvalid, Message: fault}
}
