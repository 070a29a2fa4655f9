package table

import (
	"slices"
	"strings"
	"unicode"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
)

// Findings lists signs that a mapping misreads a log. They must be collected from the rows, because a dataset has
// neither unmasked student ids nor file boundaries. Findings contain no student id and no file name.
type Findings struct {
	Placeholder     string       // the most frequent placeholder id, such as "anonymous"; empty if there is none
	PlaceholderRows int64        // number of answers with any placeholder id
	CaseVariants    int          // number of student IDs that differ from another ID only in letter case, character width or a final period
	CountingFiles   int          // number of files whose student IDs count up as 1, 2, 3; 0 unless there are several such files
	SharingFiles    int          // number of files that use the same question numbers as another file
	Shared          schema.Field // the field that holds the shared question numbers: FieldItem or FieldSkill
	ReusedNumbers   bool         // the same question numbers seem to stand for different questions
	UnusedDates     string       // an unmapped column of dates, if the times only give an order
	Durations       bool         // the times seem to be response times

	UndividedPoints  bool   // the scores are points, but the threshold is for fractions
	HighScores       int64  // the answers with at least 2 of those points, if the threshold is below 1
	UnusedMaximum    string // an unmapped column with the maximum of those points, if a file has such a column
	DividedFractions bool   // the scores are divided by a maximum, but seem to be fractions already
}

// survey collects Findings while rows are read. It uses 8 bytes per student plus a bounded amount of memory.
type survey struct {
	answers   []int64 // answer counts, indexed by the student's number in the Masker
	file      fileSurvey
	files     int
	counting  int               // number of files whose student IDs count up; see countsUp
	questions map[string]uint64 // numbered questions from all earlier files, in the form of fileSurvey.questions
	sharing   int               // number of files that use the question numbers of an earlier file

	numbers       numberSurvey
	header        []string // of the first file; nil if its format has no header row
	searchedDates bool     // surveyDates has examined a file
	unusedDates   string
	unusedMaximum string
	durations     durationSurvey
}

// fileSurvey describes the first rows of a file.
type fileSurvey struct {
	remaining int // rows that are still to be examined

	rows, students int64 // number of rows examined, and number of distinct student IDs in the ascending sequence
	first, last    int64 // first and last student id of the ascending sequence
	unordered      bool  // the student ids do not count up

	questions  map[string]uint64 // for each numbered question, a Bloom filter of its skills
	hasFirst   bool              // a question has the number 0 or 1
	unnumbered bool              // the file has one row per answer, and some of its items are not question numbers
}

const (
	surveyRows    = 1 << 10 // rows that are examined in each file
	maxQuestions  = 1 << 12 // question numbers that are remembered across files
	maxQuizLength = 200     // a higher number is an id, not a position in a quiz
)

// surveyRow adds a row that has become an event to the survey. It counts every answer, but examines the student IDs and
// question numbers only in the first rows.
func (r *Reader) surveyRow(v *schema.Values) {
	s := &r.survey
	s.countAnswers([]uint32{uint32(r.mask.Last())}, r.mask.Len())
	if r.scores.isHigh {
		r.scores.high++
	}
	s.numbers.add(v, r.skills)
	s.durations.add(&r.event, v[schema.FieldTime])
	if s.file.remaining > 0 {
		s.file.add(v[schema.FieldStudent], v[r.questionField()], r.skills, r.isWide())
	}
}

// generalRows returns how many further rows of the file surveyRow must see. For later rows, surveyPlain suffices.
func (s *survey) generalRows() int { return min(s.file.remaining, surveyRows-s.durations.rows) }

// surveyPlain is surveyRow for n rows of r.plain, starting at the index from.
func (r *Reader) surveyPlain(from, n int) {
	s := &r.survey
	s.countAnswers(r.plain.events.Number, r.mask.Len())
	for _, isHigh := range r.plain.isHigh[from:][:n] {
		if isHigh {
			r.scores.high++
		}
	}
	cells := &r.plain.cells
	questions := cells[r.questionField()]
	wide := r.isWide()
	for k := from; k < from+n && s.file.remaining > 0; k++ {
		question := ""
		if len(questions) > 0 {
			question = questions[k]
		}
		s.file.add(cells[schema.FieldStudent][k], question, cells[schema.FieldSkill][k:k+1], wide)
	}
}

// add examines one of the first rows of a file.
func (f *fileSurvey) add(student, question string, skills []string, wide bool) {
	f.remaining--
	f.addStudent(student)
	f.addQuestion(question, skills, wide)
}

// countAnswers counts one answer for each of the given student numbers. students is the number of students so far.
func (s *survey) countAnswers(numbers []uint32, students int) {
	if students > len(s.answers) {
		s.answers = append(s.answers, make([]int64, students-len(s.answers))...)
	}
	for _, n := range numbers {
		s.answers[n]++
	}
}

// isWide reports whether the answers come from a table with one column per question.
func (m *Mapper) isWide() bool {
	return m.c.Correct.Column == settings.ScoreColumn || strings.Contains(m.c.Item+m.c.Skill, settings.QuestionColumn)
}

// questionField returns the field that may hold bare question numbers. It is the item, unless $question is mapped to
// the skill and not to the item.
func (m *Mapper) questionField() schema.Field {
	if m.c.Skill == settings.QuestionColumn && m.c.Item != settings.QuestionColumn {
		return schema.FieldSkill
	}
	return schema.FieldItem
}

// addStudent records the student of a row, to find out whether the IDs count up.
func (f *fileSurvey) addStudent(id string) {
	f.rows++
	n, ok := literal.WholeNumber(id)
	switch {
	case !ok || n < f.last:
		f.unordered = true
	case f.students == 0:
		f.first = n
		f.last = n
		f.students = 1
	case n > f.last:
		f.last = n
		f.students++
	}
}

// countsUp reports whether the student ids count up from about 1. It allows some gaps, because responses may have been
// deleted.
func (f *fileSurvey) countsUp() bool {
	startsLow := f.first <= f.students
	hasFewGaps := f.last <= 2*f.students
	return !f.unordered && f.students > 1 && startsLow && hasFewGaps
}

// addQuestion records the skills of a question, if its name is a question number. Any other name ends the survey of the
// file's questions, unless the table is wide.
func (f *fileSurvey) addQuestion(name string, skills []string, wide bool) {
	if f.unnumbered {
		return
	}
	n, ok := questionNumber(name)
	if !ok {
		f.unnumbered = !wide
		return
	}
	filter := f.questions[name] | skillFilter(skills)
	if filter != f.questions[name] {
		f.questions[strings.Clone(name)] = filter
	}
	f.hasFirst = f.hasFirst || n <= 1
}

// questionNumber returns the number in a name such as "3", "Q3", "Question 3" or "grades / Q. 3". It returns false if
// there is no number, or if the number exceeds maxQuizLength.
func questionNumber(name string) (int64, bool) {
	if _, last, joined := strings.Cut(name, schema.NameSeparator); joined {
		name = last
	}
	name = strings.TrimLeftFunc(name, unicode.IsLetter)
	name = strings.TrimLeft(name, " ._-#")
	n, ok := literal.WholeNumber(name)
	return n, ok && n <= maxQuizLength
}

// surveyFile finishes the survey of the current file and starts a new survey.
func (r *Reader) surveyFile() {
	s := &r.survey
	f := &r.survey.file
	// IDs that count up from 1 may be per-file response numbers, but class lists also number students that way. Do not
	// count the file if the column's name suggests students and some students have several rows.
	if f.countsUp() && (!isStudentColumnName(r.c.Student) || f.rows == f.students) {
		s.counting++
	}
	if f.hasFirst && !f.unnumbered {
		s.compareQuestions(r.isWide())
	}

	if f.questions == nil { // first call
		f.questions = map[string]uint64{}
		s.questions = map[string]uint64{}
	}
	clear(f.questions)
	*f = fileSurvey{remaining: surveyRows, questions: f.questions}
}

// compareQuestions compares the question numbers of the current file with those of earlier files, and increments
// s.sharing if they clash. Wide tables clash if they share any number. Files with one row per answer normally share
// items, so they clash only if most shared numbers have different skills than before. The file's questions are then
// added to s.questions.
func (s *survey) compareQuestions(wide bool) {
	shared := 0
	changed := 0
	for name, skills := range s.file.questions {
		earlier, ok := s.questions[name]
		if !ok {
			continue
		}
		shared++
		if earlier&skills == 0 { // no skill in common
			changed++
		}
	}
	mostChanged := changed > 1 && 2*changed > shared
	if (wide && shared > 0) || mostChanged {
		s.sharing++
	}
	if len(s.questions) < maxQuestions {
		for name, skills := range s.file.questions {
			s.questions[name] |= skills
		}
	}
}

// isStudentColumnName reports whether the name of a column says that it holds students.
func isStudentColumnName(column string) bool {
	column = detect.LooseName(column)
	names := append(detect.FieldNames()[schema.FieldStudent], "pupil", "matric", "matrikel", "roll")
	return slices.ContainsFunc(names, func(name string) bool {
		return strings.Contains(column, detect.LooseName(name))
	})
}

// Findings returns the results of the survey. Call it after the last row.
func (r *Reader) Findings() Findings {
	r.surveyFile()
	s := &r.survey
	found := Findings{CaseVariants: r.countCaseVariants(), Shared: r.questionField()}
	found.Placeholder, found.PlaceholderRows = r.findPlaceholders()
	found.ReusedNumbers = s.numbers.areReused()
	found.UnusedDates = s.unusedDates
	found.Durations = s.durations.areDurations(r.Stats.Rows) && !detect.SuggestsOrder(r.c.Time)
	found.UndividedPoints = r.mistakesPointsForFractions()
	if found.UndividedPoints && r.c.Correct.Threshold < 1 {
		found.HighScores = r.scores.high
	}
	found.UnusedMaximum = s.unusedMaximum
	found.DividedFractions = r.dividesScores() && r.scores.areFractions()
	if s.counting > 1 {
		found.CountingFiles = s.counting
	}
	if s.sharing > 0 {
		found.SharingFiles = s.sharing + 1 // s.sharing omits the first file that used the numbers
	}
	return found
}

// HasSeveralFiles reports whether the rows have come from more than one file, so that their row numbers repeat.
func (r *Reader) HasSeveralFiles() bool { return r.survey.files > 1 }
