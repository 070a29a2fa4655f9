package wire

import "fmt"

// Limits of the metrics by student group.
const (
	// MinGroupStudents is the minimum number of test students that a group needs to be reported by name and with
	// metrics.
	MinGroupStudents = 20
	// MaxGroupValues is the maximum number of groups that a report lists for a column, not counting the pooled group.
	MaxGroupValues = 50
)

// StudentGroup has the test metrics of the students who share a value in one of the columns of data.columns.groups.
// The bounds are 95 % confidence intervals from a bootstrap over students. All metrics are null for a pooled group of
// fewer than 20 students.
type StudentGroup struct {
	Column string `json:"column"`
	// Value is empty for the pooled group, and for the group of students who have no value.
	Value string `json:"value"`
	// Pooled marks the combined group of all values that have fewer than 20 test students. It also absorbs the smallest
	// groups if a column has more than 50 groups. The pooled values are not stored, because a rare value can identify a
	// student.
	Pooled   bool  `json:"pooled"`
	Students int   `json:"students"` // number of test students
	Answers  int64 `json:"answers"`  // number of predicted answers
	// AUC and its bounds are null with fewer than 10 correct or fewer than 10 incorrect answers.
	AUC     *float64 `json:"auc"`
	AUCLow  *float64 `json:"auc_low"`
	AUCHigh *float64 `json:"auc_high"`
	// Calibration is the calibration error. Sampling noise inflates it in a small group, so judge a group by the lower
	// confidence bound.
	Calibration     *float64 `json:"calibration"`
	CalibrationLow  *float64 `json:"calibration_low"`
	CalibrationHigh *float64 `json:"calibration_high"`
}

// Label returns the group's value, or a description if the group has no value.
func (g *StudentGroup) Label() string {
	switch {
	case g.Pooled:
		return "(pooled)"
	case g.Value == "":
		return "(no value)"
	}
	return g.Value
}

// hasCalibration reports whether the group has a calibration error with both bounds. g may be nil.
func (g *StudentGroup) hasCalibration() bool {
	return g != nil && g.Calibration != nil && g.CalibrationLow != nil && g.CalibrationHigh != nil
}

// WorstCalibrated returns the index of the group whose calibration error has the highest lower bound. The higher error
// breaks ties. It returns -1 if no group has metrics.
func WorstCalibrated(groups []StudentGroup) int {
	worst := -1
	for k := range groups {
		if g := &groups[k]; g.hasCalibration() && (worst < 0 || g.isWorseThan(&groups[worst])) {
			worst = k
		}
	}
	return worst
}

func (g *StudentGroup) isWorseThan(other *StudentGroup) bool {
	if *g.CalibrationLow != *other.CalibrationLow {
		return *g.CalibrationLow > *other.CalibrationLow
	}
	return *g.Calibration > *other.Calibration
}

// groupCalibrationGate fails if the lower confidence bound of the worst group's calibration error is above the limit.
// Comparing the error itself would reject even a perfectly calibrated model, because sampling noise inflates the error
// of a small group.
func groupCalibrationGate(limit float64, worst *StudentGroup) GateResult {
	r := GateResult{Name: "group_calibration", Bound: limit}
	if !worst.hasCalibration() {
		r.Text = fmt.Sprintf("no group was measured: the gate needs a dataset with data.columns.groups and at least %d test students", MinGroupStudents)
		return r
	}
	r.Value = *worst.CalibrationLow
	r.Pass = *worst.CalibrationLow <= limit
	verdict := "significantly above"
	if r.Pass {
		verdict = "not significantly above"
	}
	r.Text = fmt.Sprintf("the worst group is %s %s: its calibration error %.4f (95 %%: %.4f to %.4f) is %s %.4g",
		worst.Column, worst.Label(), *worst.Calibration, *worst.CalibrationLow, *worst.CalibrationHigh, verdict, limit)
	return r
}
