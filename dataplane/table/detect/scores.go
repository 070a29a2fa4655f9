package detect

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"cohort/dataplane/table/value"
)

// FractionOf returns the fraction of the question's points that the student in row earned. answered is false if the
// student did not answer. A cell for which isMissing is true counts as empty.
func (q *Question) FractionOf(row [][]byte, isMissing func(cell string, isResponse bool) bool) (fraction string, answered bool) {
	cellOf := func(column int) string {
		if cell := string(row[column]); !isMissing(cell, q.solution != 0) {
			return cell
		}
		return ""
	}
	if q.solution == 0 {
		return q.Fraction(cellOf(q.Score))
	}
	// There is no score column, so the response is compared with the answer key.
	given := value.ID(cellOf(q.Response))
	answerKey := value.ID(cellOf(q.solution))
	if both := given + " " + answerKey; !utf8.ValidString(both) { // cannot be compared, so the reader must reject it
		return both, true
	}
	if strings.EqualFold(given, answerKey) {
		return "1", answerKey != ""
	}
	return "0", given != "" && given != "-"
}

// Fraction returns the points in a cell as a fraction of the maximum. answered is false if the cell is empty or "-".
// The maximum comes from the cell, as in "1 / 2", or otherwise from the question. Text that cannot be converted is
// returned trimmed, for the mapper to interpret.
func (q *Question) Fraction(text string) (fraction string, answered bool) {
	text = strings.TrimSpace(text)
	if text == "" || text == "-" {
		return "", false
	}
	points, maxPoints, hasMaximum := CutScore(text)
	if !hasMaximum {
		if q.NoPoints {
			return "0 / 0", true // the mapper skips and counts this score, as it does in tables with one row per answer
		}
		points = text
		maxPoints = q.maxPoints
	}

	if earned, ok := ParsePoints(points); ok && maxPoints > 0 {
		return strconv.FormatFloat(earned/maxPoints, 'f', -1, 64), true
	}
	penalty, isPenalty := ParsePenalty(points)
	if isPenalty && q.Penalties && maxPoints > 1 && penalty <= maxPoints {
		maximum := strconv.FormatFloat(maxPoints, 'f', -1, 64)
		return strings.TrimSpace(points) + " / " + maximum, true // the maximum shows that −1 is not padding
	}
	return text, true
}

// ParsePenalty parses a negative number, and returns its magnitude.
func ParsePenalty(text string) (float64, bool) {
	text = strings.Replace(strings.TrimSpace(text), "\u2212", "-", 1)
	magnitude, isNegative := strings.CutPrefix(text, "-")
	v, ok := ParsePoints(magnitude)
	return v, isNegative && ok
}

// CutScore splits a score such as "1.00 / 2", which Google Forms writes, into the points and their maximum.
func CutScore(text string) (points string, maximum float64, ok bool) {
	points, outOf, found := strings.Cut(text, "/")
	if !found {
		return "", 0, false
	}
	maximum, ok = ParsePoints(outOf)
	return points, maximum, ok
}

// ParsePoints parses a non-negative number that may have a decimal comma.
func ParsePoints(text string) (float64, bool) {
	v, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(text), ",", ".", 1), 64)
	return v, err == nil && v >= 0
}
