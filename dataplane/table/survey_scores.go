package table

import (
	"context"
	"strings"

	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

const (
	minPoints = 2 // a lower score may be a fraction with extra credit
	// minFractionThreshold is the lowest threshold that may be meant for fractions. A lower threshold means "any points".
	minFractionThreshold = 0.1
)

// dividesScores reports whether data.columns.correct has the form "score + maximum".
func (m *Mapper) dividesScores() bool {
	return strings.Contains(m.c.Correct.Column, schema.JoinOperator) && !m.isWide()
}

// hasUndividedScores reports whether a score above 1 without a maximum was compared with a threshold of at most 1.
func (m *Mapper) hasUndividedScores() bool {
	return m.c.Correct.Threshold <= 1 && m.scores.credit > 1 && m.scores.maximum == 0 && !m.isWide()
}

// surveyMaximum looks for an unused column with the maximum of the scores. Call it after f has been read.
func (r *Reader) surveyMaximum(ctx context.Context, f decode.File) {
	if r.hasUndividedScores() && r.survey.unusedMaximum == "" {
		r.survey.unusedMaximum = detect.MaximumColumn(r.c.Correct.Column, r.survey.headerOf(ctx, f))
	}
}

// mistakesPointsForFractions reports whether the threshold seems to be meant for fractions, although the scores are points.
// Without a column of the maximum, a threshold of 1 may mean one point, and a score below 2 may be extra credit.
func (r *Reader) mistakesPointsForFractions() bool {
	isEvident := r.c.Correct.Threshold < 1 && r.scores.credit >= minPoints
	return r.hasUndividedScores() && r.c.Correct.Threshold >= minFractionThreshold && (isEvident || r.survey.unusedMaximum != "")
}
