package join

import (
	"slices"

	"cohort/dataplane/table/value"
)

// mergeByTime returns the steps of the joined history. An exported answer precedes an attempt with the same time.
func (m *matcher) mergeByTime() []Step {
	inPlaceOf := slices.Repeat([]int{None}, len(m.Rows)) // by row: the attempt that takes its place
	var moved []int                                      // the attempts that are placed by their own time
	for k, row := range m.replaced {
		switch {
		case m.superseded[k] != None:
		case row != None && keepsPlace(&m.attempts[k], m.Rows[row].Time):
			inPlaceOf[row] = k
		default:
			moved = append(moved, k)
		}
	}
	steps := make([]Step, 0, len(m.Rows)+len(moved))
	for row := range m.Rows {
		for len(moved) > 0 && isBefore(&m.attempts[moved[0]], m.Rows[row].Time) {
			steps = append(steps, Step{Row: None, Attempt: moved[0]})
			moved = moved[1:]
		}
		if k := inPlaceOf[row]; k != None {
			steps = append(steps, Step{Row: row, Attempt: k})
		} else if !m.dropped[m.answerOf[row]] {
			steps = append(steps, Step{Row: row, Attempt: None})
		}
	}
	for _, k := range moved {
		steps = append(steps, Step{Row: None, Attempt: k})
	}
	return steps
}

// isBefore reports whether an attempt is older than an exported time.
func isBefore(a *Attempt, exported int64) bool {
	return value.IsPlausibleDate(a.Time) && a.Time < exported
}

// keepsPlace reports whether an attempt stays in the place of the exported answer that it replaces.
func keepsPlace(a *Attempt, exported int64) bool {
	if value.IsPlausibleDate(exported) {
		return a.Untimed || a.Time == exported
	}
	// A time cannot place an attempt among sequence numbers. The exception is a number that an earlier join has made
	// from the attempt's own time.
	return exported < NumberAfter(0, a.Time)
}

// NumberAfter converts an attempt's time to a sequence number, for an export that has sequence numbers instead of dates.
// last is the export's highest number.
func NumberAfter(last, attemptTime int64) int64 { return last + attemptTime/1000 }
