package table

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// scoreRange holds the largest numbers among the scores of a log.
type scoreRange struct {
	points, maximum float64 // of the scores that have a maximum
	credit          float64 // of the numbers that were compared with the threshold

	isHigh bool  // the current row has compared a number of at least minPoints with the threshold
	high   int64 // such rows that became events
}

func (s *scoreRange) add(points string, maximum float64) {
	if earned, ok := detect.ParsePoints(points); ok {
		s.points = max(s.points, earned)
	}
	s.maximum = max(s.maximum, maximum)
}

// areFractions reports whether the scores have already been divided by their maximum.
func (s *scoreRange) areFractions() bool { return s.points <= 1 && s.maximum > 1 }

// ScoreMapping says how to read a column of scores.
type ScoreMapping struct {
	Column string            // the value for data.columns.correct.column
	Filter []settings.Filter // drops the questions that are worth 0 points, if no division does
	Note   string            // for the user; may be empty
}

// DetectScores decides whether the scores of a log must be divided by a column with their maximum. It reads until a score
// exceeds 1, and ignores errors, because the import reports them.
func DetectScores(ctx context.Context, f decode.File, header []string, c settings.Columns) ScoreMapping {
	mapping := ScoreMapping{Column: c.Correct.Column}
	maximum := detect.MaximumColumn(c.Correct.Column, header)
	if maximum == "" || needsRawScores(c.Correct) {
		return mapping
	}
	switch scores, zeros := scanScores(ctx, f, c, maximum); {
	case scores.areFractions():
		mapping.Note = fmt.Sprintf("no value of %q exceeds 1, so the scores are read as fractions, and are not divided by %q. "+
			"If they are points, pass --correct '%[1]s + %[2]s'", c.Correct.Column, maximum)
		if len(zeros) > 0 {
			mapping.Filter = []settings.Filter{{Column: maximum, Drop: zeros}}
		}
	case scores.maximum > 0 || len(zeros) > 0:
		mapping.Column += schema.JoinOperator + maximum
	}
	return mapping
}

// ZeroPointFilter returns the filter that drops the questions worth 0 points, as ScoreMapping.Filter does, if filters has one.
func ZeroPointFilter(filters []settings.Filter, scoreColumn string) (settings.Filter, bool) {
	isNotZero := func(text string) bool {
		points, ok := detect.ParsePoints(text)
		return !ok || points != 0
	}
	for _, f := range filters {
		isMaximum := detect.MaximumColumn(scoreColumn, []string{scoreColumn, f.Column}) == f.Column
		if isMaximum && len(f.Drop) > 0 && !slices.ContainsFunc(f.Drop, isNotZero) {
			return f, true
		}
	}
	return settings.Filter{}, false
}

// needsRawScores reports whether a setting refers to the scores as the log has them.
func needsRawScores(c settings.Correct) bool {
	dropsValues := slices.ContainsFunc(c.Drop, func(text string) bool { return text != "" })
	return c.Threshold > 1 || c.Right != "" || c.Equals != "" || dropsValues
}

// scanScores returns the range of the scores, and the spellings of 0 in the column of the maximum.
func scanScores(ctx context.Context, f decode.File, c settings.Columns, maximumColumn string) (scores scoreRange, zeros []string) {
	names := [schema.NumFields]string{schema.FieldStudent: c.Student, schema.FieldCorrect: c.Correct.Column, schema.FieldKey: maximumColumn}
	_, _ = decode.Batches(ctx, []decode.File{f}, names, false, func(b *decode.Batch) error {
		var v schema.Values
		for k := range b.N {
			if b.Faults[k] != nil || b.Left[k] != "" {
				continue
			}
			b.Values(k, &v)
			text := strings.TrimSpace(v[schema.FieldKey])
			maximum, ok := detect.ParsePoints(text)
			if !ok {
				continue
			}
			scores.add(v[schema.FieldCorrect], maximum)
			if maximum == 0 && !slices.Contains(zeros, text) {
				zeros = append(zeros, strings.Clone(text))
			}
		}
		if scores.points > 1 {
			return decode.ErrEnough
		}
		return nil
	})
	return scores, zeros
}
