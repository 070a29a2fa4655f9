package detect

import (
	"regexp"

	"cohort/dataplane/table/value"
)

// Question describes the columns of one question in a wide table.
type Question struct {
	// Penalties makes Fraction return negative points together with their maximum.
	Penalties bool

	Name      string
	Score     int     // index of the score column
	Response  int     // index of the column with the student's response; 0 if there is none
	solution  int     // index of the answer key column, used to grade the response if there is no score column
	maxPoints float64 // points for a correct answer; if 0, the maximum is 1 or is stated in each cell
	NoPoints  bool    // the header says that the question is worth 0 points

	PointsInName bool // the maximum comes from the end of the column's name; see cutPoints
}

// Patterns for the question columns of quiz tools.
var (
	// Canvas: "201: How much is 2/5 of 10?", followed by a column whose name is the maximum points.
	canvasQuestion = regexp.MustCompile(`^(\d+): `)
	// Moodle: "Q. 1 /1.00", in German "F 1 /1,00".
	moodleQuestion = regexp.MustCompile(`^(\pL+\.? ?\d+) ?/ ?(\d+(?:[.,]\d+)?)$`)
	// Google Forms: "How much is 2/5 of 10? [Score]"; Microsoft Forms: "Points - How much is 2/5 of 10?".
	formsQuestion = regexp.MustCompile(`^(?:(.+) \[Score\]|Points - (.+))$`)
	// Columns such as "Q1 score", next to columns such as "Q1 response".
	scoredQuestion = regexp.MustCompile(`(?i)^(\pL+[ ._-]?\d+)[ ._-]+(?:score|points?|marks?|grade|correct|punkte|bewertung|puntos|puntuación)$`)
	responseColumn = regexp.MustCompile(`(?i)^(\pL+[ ._-]?\d+)[ ._-]+(?:response|answer|antwort|réponse|respuesta)$`)
	// Moodle's responses: "Response 1" beside "Right answer 1".
	givenAnswer = regexp.MustCompile(`(?i)^(?:response|antwort|réponse|respuesta) (\d+)$`)
	rightAnswer = regexp.MustCompile(`(?i)^(?:right answer|richtige antwort|bonne réponse|respuesta correcta) (\d+)$`)
	// A bare question number, such as "Q1".
	numberedQuestion = regexp.MustCompile(`(?i)^(q|question|item|problem|task|exercise|frage|aufgabe|pregunta|ejercicio|exercice)[ ._-]?\d+$`)
)

// FindQuestions returns the questions of a table with one row per student, based on the column names. It returns nil if
// the names do not suggest such a table.
func FindQuestions(header []string) []Question {
	names := make([]string, len(header))
	for k, name := range header {
		names[k] = value.Name(name)
	}
	finders := []func([]string) []Question{findCanvas, findMoodle, findForms, findScored, findCompared, findNumbered, findWithPoints}
	for _, find := range finders {
		if found := find(names); len(found) > 0 {
			return found
		}
	}
	return nil
}

// findCanvas finds pairs of a response column and a score column, as Canvas exports them.
func findCanvas(names []string) (questions []Question) {
	for k := range len(names) - 1 {
		id := canvasQuestion.FindStringSubmatch(names[k])
		if maxPoints, ok := ParsePoints(names[k+1]); ok && id != nil {
			questions = append(questions, Question{Name: id[1], Score: k + 1, Response: k, maxPoints: maxPoints, NoPoints: maxPoints == 0})
		}
	}
	return questions
}

// findMoodle finds the score columns of Moodle's grade report.
func findMoodle(names []string) (questions []Question) {
	for k, name := range names {
		if parts := moodleQuestion.FindStringSubmatch(name); parts != nil {
			maxPoints, _ := ParsePoints(parts[2]) // the pattern guarantees a number
			questions = append(questions, Question{Name: parts[1], Score: k, maxPoints: maxPoints, NoPoints: maxPoints == 0})
		}
	}
	return atLeastTwo(questions)
}

// findForms finds the score columns of Google Forms and Microsoft Forms.
func findForms(names []string) (questions []Question) {
	for k, name := range names {
		if parts := formsQuestion.FindStringSubmatch(name); parts != nil {
			questions = append(questions, Question{Name: parts[1] + parts[2], Score: k}) // only one of the groups matches
		}
	}
	return questions
}

// findScored finds columns such as "Q1 score", and their response columns if there are any.
func findScored(names []string) (questions []Question) {
	responses := columnsBy(responseColumn, names)
	for k, name := range names {
		if parts := scoredQuestion.FindStringSubmatch(name); parts != nil {
			questions = append(questions, Question{Name: parts[1], Score: k, Response: responses[parts[1]]})
		}
	}
	return atLeastTwo(questions)
}

// findCompared finds pairs of a response column and an answer key column, as in Moodle's response report.
func findCompared(names []string) (questions []Question) {
	given := columnsBy(givenAnswer, names)
	for k, name := range names {
		if parts := rightAnswer.FindStringSubmatch(name); parts != nil && given[parts[1]] > 0 {
			questions = append(questions, Question{Name: "Question " + parts[1], Response: given[parts[1]], solution: k})
		}
	}
	return questions
}

// columnsBy returns the indexes of the columns that match pattern, keyed by the pattern's first group.
func columnsBy(pattern *regexp.Regexp, names []string) map[string]int {
	columns := map[string]int{}
	for k, name := range names {
		if parts := pattern.FindStringSubmatch(name); parts != nil {
			columns[parts[1]] = k
		}
	}
	return columns
}

// findNumbered finds score columns that are named only by a question number, such as "Q1".
func findNumbered(names []string) (questions []Question) {
	for k, name := range names {
		if numberedQuestion.MatchString(name) {
			questions = append(questions, Question{Name: name, Score: k})
		}
	}
	return atLeastTwo(questions)
}

// atLeastTwo returns nil if there is only one question, because a single match may be an ordinary column.
func atLeastTwo(questions []Question) []Question {
	if len(questions) == 1 {
		return nil
	}
	return questions
}
