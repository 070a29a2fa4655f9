package decode

import (
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// In the "wide" layout, which quiz tools export, each row holds all answers of one student, with one column per
// question. Each question cell becomes an answer.

// checkRowIsAnswer returns an error if the table seems to have one column per question, but the job maps just one of
// those columns as the answer.
func (f *File) checkRowIsAnswer(header []string, names [schema.NumFields]string, places [schema.NumFields][]int) error {
	if f.Rules.Before(schema.FormRules) || schema.IsWide(names) || len(places[schema.FieldCorrect]) != 1 {
		return nil
	}
	column := places[schema.FieldCorrect][0]
	mayBeQuestion := strings.ContainsAny(header[column], "0123456789[-") // avoids the slow FindQuestions for most logs
	if !mayBeQuestion {
		return nil
	}
	for _, q := range detect.FindQuestions(header) {
		if q.Score == column && !q.PointsInName { // a log may have several scores for each answer
			text := "the column is only one of several questions: " + detect.WideHint(header)
			return &dataplane.InputError{File: f.Name, Column: names[schema.FieldCorrect], Text: text}
		}
	}
	return nil
}

// questionsOf returns the questions of a wide table. They are the columns that columns.correct lists or, for $score,
// the columns whose names look like questions. For $score, it returns an error if no column looks like a question.
func (f *File) questionsOf(header []string, names [schema.NumFields]string, places [schema.NumFields][]int) (questions []detect.Question, err error) {
	if names[schema.FieldCorrect] != settings.ScoreColumn {
		return f.listedQuestions(header, places[schema.FieldCorrect]), nil
	}

	questions = detect.FindQuestions(header)
	if len(questions) == 0 || (questions[0].PointsInName && f.Rules.Before(schema.IdentityRules)) {
		text := "no column name looks like a question score, such as Q1: list the score columns, as in data.columns.correct: A + B + C. " +
			"The file has " + strings.Join(header, ", ")
		err = &dataplane.InputError{File: f.Name, Text: text}
	}
	for k := range questions {
		q := &questions[k]
		// Older rules neither skip questions that are worth 0 points nor recognise penalties.
		q.NoPoints = q.NoPoints && !f.Rules.Before(schema.ExportRules)
		q.Penalties = !f.Rules.Before(schema.IdentityRules)
		if f.RawPoints {
			q.IgnoreNamedPoints()
		}
	}
	return questions, err
}

// listedQuestions returns a question for each of the given columns.
func (f *File) listedQuestions(header []string, columns []int) (questions []detect.Question) {
	for _, column := range columns {
		q := detect.ListedQuestion(header, column)
		if f.RawPoints || f.Rules.Before(schema.IdentityRules) {
			q.IgnoreNamedPoints()
		}
		questions = append(questions, q)
	}
	return questions
}

// wideCell locates an answer in a wide table.
type wideCell struct {
	name string // name of the question
	row  int64  // 1-based index among the student rows
}

// addAnswers adds a batch row for each question in a student's row. Unanswered questions are marked as skipped.
func (t *tableDecoder) addAnswers(number int64, row [][]byte) error {
	t.wideRows++
	for _, q := range t.questions {
		fraction, answered := q.FractionOf(row, t.file.isMissingScore)
		if !answered {
			if err := t.w.addSkipped(number, "a question has no answer"); err != nil {
				return err
			}
			continue
		}
		b := t.w.begin(number)
		for len(b.questions) < b.N-1 { // skipped rows have no question yet
			b.questions = append(b.questions, wideCell{})
		}
		b.questions = append(b.questions, wideCell{name: q.Name, row: t.wideRows})
		t.w.addCells(row)
		t.w.addText([]byte(fraction))
		if err := t.w.end(); err != nil {
			return err
		}
	}
	return nil
}
