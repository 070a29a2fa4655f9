package cli

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/wire"
)

// studentGroupsOf returns the metrics by student group in a job's result, or nil if the job has none.
func studentGroupsOf(j wire.JobView) (groups []wire.StudentGroup, err error) {
	if raw := j.Result["student_groups"]; raw != nil {
		if err := json.Unmarshal(raw, &groups); err != nil {
			return nil, fmt.Errorf("cannot decode the \"student_groups\" field in the result of job %s: %w", j.ID, err)
		}
	}
	return groups, nil
}

// printStudentGroups shows the test metrics for each value of the columns in data.columns.groups.
func (p *program) printStudentGroups(groups []wire.StudentGroup) error {
	if len(groups) == 0 {
		return nil
	}
	rows := make([][]string, len(groups))
	for k, g := range groups {
		rows[k] = []string{
			oneLine(g.Column), oneLine(g.Label()), groupDigits(g.Students), groupDigits(g.Answers),
			intervalOrDash(g.AUC, g.AUCLow, g.AUCHigh), intervalOrDash(g.Calibration, g.CalibrationLow, g.CalibrationHigh),
		}
	}
	p.printf("\nPrediction quality by group of students, with 95 %% confidence intervals\n\n")
	if err := p.printTable("COLUMN | VALUE | STUDENTS | ANSWERS | AUC | CALIBRATION ERROR", rows); err != nil {
		return err
	}
	p.printf("\nGroups with fewer than %d test students are pooled, as are the smallest groups if a column has more than %d.\n"+
		"Chance inflates the calibration error of a small group, so compare the lower bounds.\n", wire.MinGroupStudents, wire.MaxGroupValues)
	return nil
}

// intervalOrDash formats a metric with its confidence interval, or returns a dash if the metric is missing.
func intervalOrDash(value, low, high *float64) string {
	if value == nil {
		return "-"
	}
	return fmt.Sprintf("%.4f (%s to %s)", *value, decimalOrDash(low), decimalOrDash(high))
}
