package table

import (
	"math"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// isPenalty reports whether a cell holds points that were deducted for a wrong answer (negative marking). A negative whole
// number may instead be padding or a code for a missing answer, such as −1 or −99. It is therefore a penalty only if the column
// has scores other than 0 and 1, and a score of at least the same magnitude.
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

// largestScore returns the largest score in the file, but at least 1. It returns 0 if the column has only 0, 1 and negative whole
// numbers, or cannot be reread.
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
