package detect

import (
	"cmp"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// GuessWide guesses the columns of a table with one row per student. ok is false if the header does not suggest such a
// table.
func GuessWide(header []string) (c settings.Columns, ok bool) {
	c = settings.WideColumns()
	studentNames := append(FieldNames()[schema.FieldStudent],
		"Email address", "Email", "E-Mail-Adresse", "E-Mail", "Adresse de courriel", "Dirección de correo", "id", "name", "full name")
	c.Student = firstColumn(header, studentNames)

	timeNames := append(FieldNames()[schema.FieldTime],
		"submitted", "Started on", "Started", "Begonnen am", "Begonnen", "Commencé le", "Comenzado el")
	if column := firstColumn(header, timeNames); column != "" {
		c.Time = column
	}
	questions := FindQuestions(header)
	// "Submission Time" is used only if no other time column was found and the questions are named as in Gradescope.
	if c.Time == schema.ColumnRow && len(questions) > 0 && questions[0].PointsInName {
		c.Time = cmp.Or(firstColumn(header, []string{"Submission Time"}), c.Time) // Gradescope
	}

	if c.Student == "" || len(questions) == 0 {
		return c, false
	}
	hasAnswerColumn := GuessColumns(header).Correct.Column != "" // then each row is one answer
	return c, !hasAnswerColumn
}

// firstColumn tries the names in order, and returns the first matching column of the header, or "". A column that
// occurs more than once does not match.
func firstColumn(header, names []string) string {
	for _, name := range names {
		if k := MatchColumn(name, header); k >= 0 && CountColumns(header[k], header) == 1 {
			return header[k]
		}
	}
	return ""
}

// WideHint returns advice on reading a table with one row per student, or "" if the header does not suggest such a
// table.
func WideHint(header []string) string {
	if len(FindQuestions(header)) == 0 {
		return ""
	}
	return "this file seems to have one row per student and one column per question: set data.layout: wide"
}
