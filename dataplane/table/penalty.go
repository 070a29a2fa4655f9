package table

import (
	"math"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// isPenalty reports whether a cell holds points that were deducted for a wrong answer (negative marking). A negative
// number may instead be padding or a code for a missing answer, such as −1 or −99. It is therefore a penalty only if
// its magnitude is plausible for a score: a percentage up to 100, a fraction below 1, or a number within the scale of
// the points. The scale comes from the cell's own maximum, the threshold, or the largest score in the column.
func (m *Mapper) isPenalty(text string) bool {
	c := &m.c.Correct
	if m.Rules.Before(schema.IdentityRules) || c.Right != "" || c.Equals != "" {
		return false
	}
	points, maximum, hasMaximum := detect.CutScore(text)
	if !hasMaximum {
		points = text
	}
	points, isPercent := strings.CutSuffix(points, "%")
	penalty, ok := detect.ParsePenalty(points)
	switch {
	case !ok:
		return false
	case isPercent:
		return penalty <= 100
	case penalty < 1:
		return true
	case maximum > 1:
		return penalty <= maximum
	case c.Threshold > 1 && penalty <= c.Threshold:
		return true
	}
	return penalty <= m.largestScore()
}

// largestScore returns the scale of the points in the answer column, and caches it. The scale is the largest magnitude
// among the scores, but at least 1. The values 0 and 1 and negative whole numbers are ignored, because they also occur
// in columns without points. The result is 0 if no other score occurs, or if the column cannot be reread.
func (m *Mapper) largestScore() float64 {
	if m.maxScore != nil {
		return *m.maxScore
	}
	m.maxScore = new(0.0)
	if m.columnScan == nil {
		return 0
	}
	_ = m.columnScan(m.names[schema.FieldCorrect], func(text string) bool { // an invalid row is reported when it is read
		text = strings.TrimSpace(strings.ReplaceAll(text, "/", " "))
		points, _, _ := strings.Cut(text, " ") // the 3 in "3 / 4"
		if score, ok := detect.ParsePoints(points); ok && score != 0 && score != 1 {
			*m.maxScore = max(*m.maxScore, score, 1)
		}
		if penalty, ok := detect.ParsePenalty(points); ok && penalty != math.Trunc(penalty) {
			*m.maxScore = max(*m.maxScore, penalty, 1)
		}
		return true
	})
	return *m.maxScore
}
