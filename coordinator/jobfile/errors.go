package jobfile

import (
	"fmt"
	"slices"
	"strings"
)

// Fault is one fault of a file. Line is 0 if no single line has it.
type Fault struct {
	Where string // the file, or the --set argument
	Line  int
	Text  string
	Set   bool // the fault is in a --set argument, not in the file
}

func (f Fault) String() string {
	if f.Line > 0 {
		return fmt.Sprintf("%s:%d: %s", f.Where, f.Line, f.Text)
	}
	return fmt.Sprintf("%s: %s", f.Where, f.Text)
}

// SpecError lists the faults of a file, at most 100, in the order of its lines.
type SpecError struct{ Faults []Fault }

// Error returns one line for each fault.
func (e *SpecError) Error() string {
	lines := make([]string, len(e.Faults))
	for k, f := range e.Faults {
		lines[k] = f.String()
	}
	return strings.Join(lines, "\n")
}

// sortedFaults returns all faults by line.
func (d *decoder) sortedFaults() []Fault {
	slices.SortStableFunc(d.faults, func(a, b Fault) int { return a.Line - b.Line })
	return d.faults
}
