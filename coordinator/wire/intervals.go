package wire

import "fmt"

// minIntervalStudents is the minimum number of students for which a confidence interval is printed.
const minIntervalStudents = 10

// hasFewStudents reports whether a number of students is too small for a confidence interval. 0 means an unknown number.
func hasFewStudents(students int) bool { return students > 0 && students < minIntervalStudents }

// GainIntervalText returns the gain's confidence interval, in parentheses and after a space. It returns "" if too few students
// were tested.
func (e *Evaluation) GainIntervalText() string {
	return gainIntervalText(e.Students, e.GainLow, e.GainHigh)
}

func gainIntervalText(students int, low, high float64) string {
	if hasFewStudents(students) {
		return ""
	}
	return fmt.Sprintf(" (95 %%: %+.2f to %+.2f %%)", 100*low, 100*high)
}

// aucIntervalText is like Evaluation.GainIntervalText, for the AUC of the FirstAnswers segment.
func (s Segment) aucIntervalText() string {
	if hasFewStudents(s.Students) {
		return ""
	}
	return fmt.Sprintf(" (95 %%: %.4f to %.4f)", s.AUCLow, s.AUCHigh)
}

// gateBounds returns the bounds of the AUC that decide the first_answers gate.
func (s Segment) gateBounds() (low, high float64) {
	if s.Students == 0 {
		return s.AUCLow, s.AUCHigh
	}
	return s.GateLow, s.GateHigh
}
