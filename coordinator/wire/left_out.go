package wire

import (
	"fmt"

	"cohort/dataplane/support/digits"
)

// LeftOut counts the rows or files that were excluded from training for one reason.
type LeftOut struct {
	Count  int64  `json:"count"`
	What   string `json:"what"` // row, file, event or answer
	Reason string `json:"reason"`
	At     string `json:"at,omitempty"` // location of the first occurrence
}

// Describe returns a line with the count, the reason and the location.
func (l LeftOut) Describe() string {
	noun := l.What
	if l.Count != 1 {
		noun += "s"
	}
	text := fmt.Sprintf("left out: %s %s, %s", digits.Group(l.Count), noun, l.Reason)
	if l.At != "" {
		text += " (" + l.At + ")"
	}
	return text
}
