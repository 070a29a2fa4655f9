package table

import (
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// In the layout "wide" a row has all answers of a student: quiz tools export a column for each question. Each such cell
// becomes an answer.

// isWideName reports whether a name is none of a header's.
func isWideName(name string) bool {
	return name == settings.QuestionColumn || name == settings.ScoreColumn
}

// isWide reports whether the columns are those of the layout "wide".
func isWide(names [NumFields]string) bool {
	return slices.ContainsFunc(operandNames(names[:]...), isWideName)
}

// GuessWide returns the columns of a table with a row for each student, by their names. ok is false if the header does not
// say that it is one.
func GuessWide(header []string) (c settings.Columns, ok bool) {
	c = settings.WideColumns()
	c.Student = firstColumn(header, append(fieldNames()[FieldStudent],
		"Email address", "Email", "E-Mail-Adresse", "E-Mail", "Adresse de courriel", "Dirección de correo", "id", "name", "full name"))
	if at := firstColumn(header, append(fieldNames()[FieldTime],
		"submitted", "Started on", "Started", "Begonnen am", "Begonnen", "Commencé le", "Comenzado el")); at != "" {
		c.Time = at
	}
	return c, c.Student != "" && GuessColumns(header).Correct.Column == "" && len(findQuestions(header)) > 0
}

// firstColumn returns the column with the first of the names that a header has; empty: it has none.
func firstColumn(header, names []string) string {
	for _, name := range names {
		if k := matchColumn(name, header); k >= 0 && countColumns(header[k], header) == 1 {
			return header[k]
		}
	}
	return ""
}

// wideHint says how a table with a row for each student is read; empty: the header is of another one.
func wideHint(header []string) string {
	if len(findQuestions(header)) == 0 {
		return ""
	}
	return "this file seems to have one row per student and one column per question: set data.layout: wide"
}

// checkRowIsAnswer returns an error if the column of answers is one question of several.
func (f *File) checkRowIsAnswer(header []string, names [NumFields]string, at [NumFields][]int) error {
	if f.Plain || isWide(names) || len(at[FieldCorrect]) != 1 || !strings.ContainsAny(header[at[FieldCorrect][0]], "0123456789[-") {
		return nil
	}
	for _, q := range findQuestions(header) {
		if q.score == at[FieldCorrect][0] {
			return &dataplane.InputError{File: f.Name, Column: names[FieldCorrect], Text: "is only one of several questions: " + wideHint(header)}
		}
	}
	return nil
}

// questionsOf returns the questions of a table with a row for each student: the columns that columns.correct names or, for
// $score, those whose names say it.
func (f *File) questionsOf(header []string, names [NumFields]string, at [NumFields][]int) (all []question, err error) {
	if names[FieldCorrect] != settings.ScoreColumn {
		for _, k := range at[FieldCorrect] {
			all = append(all, question{name: header[k], score: k})
		}
		return all, nil
	}
	if all = findQuestions(header); len(all) == 0 {
		err = &dataplane.InputError{File: f.Name, Text: "no column name looks like a question score, such as Q1: list the score columns, as in data.columns.correct: A + B + C. The file has " + strings.Join(header, ", ")}
	}
	for k := range all {
		all[k].noPoints = all[k].noPoints && !f.BelowLevel18
	}
	return all, err
}

// addAnswers adds a row for each question that the student of a row has answered.
func (t *tableDecoder) addAnswers(number int64, row [][]byte) error {
	for _, q := range t.questions {
		share, answered := q.shareOf(row)
		if !answered {
			if err := t.w.addLeft(number, "a question has no answer"); err != nil {
				return err
			}
			continue
		}
		b := t.w.begin(number)
		for len(b.questions) < b.n-1 {
			b.questions = append(b.questions, "")
		}
		b.questions = append(b.questions, q.name)
		t.w.addCells(row)
		t.w.addText([]byte(share))
		if err := t.w.end(); err != nil {
			return err
		}
	}
	return nil
}
