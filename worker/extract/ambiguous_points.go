package extract

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/table"
)

// A log of fractions may have some extra credit, so only many scores of 2 or more show that it has points.
const (
	maxHighScores        = 20
	maxHighScoresPercent = 1
)

// refusePoints returns an error if a threshold for fractions was compared with points. file names the source.
func (p plausibility) refusePoints(file string, read *table.Reader, f table.Findings) error {
	if !p.isStrict || f.HighScores <= maxHighScores || 100*f.HighScores <= maxHighScoresPercent*read.Stats.Kept {
		return nil
	}
	c := p.s.Columns.Correct
	text := fmt.Sprintf("%d of %d scores are 2 or more, so they are points, but the threshold %g is for fractions. %s",
		f.HighScores, read.Stats.Kept, c.Threshold, p.adviseOnPoints(f))
	return &dataplane.InputError{File: file, Column: c.Column, Text: text}
}

// adviseOnPoints lists the ways to read a column of points.
func (p plausibility) adviseOnPoints(f table.Findings) string {
	column := p.s.Columns.Correct.Column
	divide := fmt.Sprintf(`set "data.columns.correct.column: %s + MAXIMUM", where MAXIMUM is a column with the maximum points`, column)
	if f.UnusedMaximum != "" {
		divide = fmt.Sprintf(`set "data.columns.correct.column: %s + %s"`, column, f.UnusedMaximum)
	}
	return "To apply the threshold to the fraction of the maximum, " + divide + ". Otherwise set data.columns.correct.threshold in points, " +
		`or set "data.columns.correct.threshold: 0.01" if any points count as correct`
}
