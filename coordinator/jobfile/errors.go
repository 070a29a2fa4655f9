package jobfile

import (
	"fmt"
	"slices"
	"strings"
)

// Fault is one error in a file. Line is 0 if the error does not belong to a particular line.
type Fault struct {
	Where string // the file, or the --set argument
	Line  int
	Text  string
	Set   bool // the error is in a --set argument, not in the file
}

func (f Fault) String() string {
	if f.Line > 0 {
		return fmt.Sprintf("%s:%d: %s", f.Where, f.Line, f.Text)
	}
	return fmt.Sprintf("%s: %s", f.Where, f.Text)
}

// SpecError lists up to 100 errors in a file, sorted by line.
type SpecError struct{ Faults []Fault }

// Error returns one line for each error.
func (e *SpecError) Error() string {
	lines := make([]string, len(e.Faults))
	for k, f := range e.Faults {
		lines[k] = f.String()
	}
	return strings.Join(lines, "\n")
}

// sortedErrors returns all errors, sorted by line.
func (d *decoder) sortedErrors() []Fault {
	slices.SortStableFunc(d.faults, func(a, b Fault) int { return a.Line - b.Line })
	return d.faults
}
