package dataplane

import (
	"fmt"
	"strings"

	"cohort/dataplane/phrase"
)

// InputError is an error in the user's input, such as a data file, another data source or the job file. Its message is
// a single line. Retrying does not help.
type InputError struct {
	File   string
	Row    int64  // the header is row 1; 0 if the error is not about a row
	Column string // empty if the error is not about a column
	Text   string
	// Expired is true if a source no longer has data that a plan covers, for example because of its retention.
	Expired bool
	// LacksSecret is true if this process cannot get a secret or credentials, which another worker may have.
	LacksSecret bool
}

func (e *InputError) Error() string {
	var b strings.Builder
	b.WriteString(e.File)
	if e.Row > 0 {
		fmt.Fprintf(&b, "%s%d", phrase.RowSeparator, e.Row)
	}
	if e.Column != "" {
		b.WriteString(phrase.InColumn.Format(e.Column))
	}
	// Keep the message on one line: a quoted CSV header may contain line breaks.
	return strings.NewReplacer("\n", " ", "\r", " ").Replace(b.String() + ": " + e.Text)
}

// An Outage is a transient failure of a store. Its text names the file or the store. It does not wrap its cause,
// because the cause may be io.ErrUnexpectedEOF, which callers would mistake for a truncated file.
type Outage struct{ Text string }

func (o *Outage) Error() string { return o.Text }
