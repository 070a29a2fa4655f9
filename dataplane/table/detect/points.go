package detect

import (
	"cmp"
	"regexp"
	"slices"

	"cohort/dataplane/table/value"
)

// pointsInName matches a name that ends in the maximum points, such as Gradescope's "2.1: Chain rule (0.5 pts)",
// "Q1 [2 marks]" or "Q1 (out of 5)".
var pointsInName = regexp.MustCompile(`(?i)^(.+?) ?[(\[] ?(?:` +
	`(?:max(?:imum|\.)?:? ?)?(\d+(?:[.,]\d+)?) ?(?:pts?\.?|points?|marks?|punkte?|pkt\.?|puntos?)(?: possible)?|` +
	`(?:max(?:imum|\.)?:?|out of|/) ?(\d+(?:[.,]\d+)?)) ?[)\]]$`)

// moodlePoints is like moodleQuestion, but requires decimals, because a name such as "Part 1/2" states no maximum.
var moodlePoints = regexp.MustCompile(`^(\pL+\.? ?\d+) ?/ ?(\d+[.,]\d+)()$`)

// cutPoints splits a column name into the name of the question and its maximum points.
func cutPoints(column string) (name string, maximum float64, ok bool) {
	parts := pointsInName.FindStringSubmatch(column)
	if parts == nil {
		parts = moodlePoints.FindStringSubmatch(column)
	}
	if parts == nil {
		return "", 0, false
	}
	maximum, ok = ParsePoints(cmp.Or(parts[2], parts[3])) // at most one of the two groups matches
	return parts[1], maximum, ok
}

// findWithPoints finds the questions whose column names end in their maximum points.
func findWithPoints(names []string) (questions []Question) {
	totals := []string{"total", "totalscore", "totalpoints", "totalmarks", "score", "sum", "grade", "finalgrade", "finalscore", "overall", "summe", "gesamt"}
	count := map[string]int{}
	for k, column := range names {
		name, maximum, ok := cutPoints(column)
		if ok && !slices.Contains(totals, LooseName(name)) {
			questions = append(questions, Question{Name: name, Score: k, maxPoints: maximum, NoPoints: maximum == 0, PointsInName: true})
			count[name]++
		}
	}
	for k := range questions {
		if count[questions[k].Name] > 1 {
			questions[k].Name = names[questions[k].Score] // only the points distinguish these questions
		}
	}
	return atLeastTwo(questions)
}

// ListedQuestion returns the question in column k of a header, with the maximum points that the column's name states.
func ListedQuestion(header []string, k int) Question {
	_, maximum, ok := cutPoints(value.Name(header[k]))
	return Question{Name: header[k], Score: k, maxPoints: maximum, NoPoints: ok && maximum == 0, PointsInName: ok}
}

// IgnoreNamedPoints discards a maximum that was taken from the end of the column's name. The question's scores then
// stay points instead of becoming fractions.
func (q *Question) IgnoreNamedPoints() {
	if q.PointsInName {
		q.maxPoints = 0
		q.NoPoints = false
	}
}
