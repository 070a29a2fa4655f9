package extract

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// rendering is the way in which a platform writes its answers to a log.
type rendering int

const (
	changeFeed      rendering = iota // the ID is a row's primary key, and each change of the row is a record
	teamRows                         // the members of a team have the ID of their submission
	sharedQuizIDs                    // the answers of a quiz have the ID of the quiz attempt
	attemptNumbers                   // the ID counts a student's answers, and a class answers at the same time
	overwrittenRows                  // a second try overwrites the row of the first
	renderings
)

// halfCredit is a grade that the job excludes.
const halfCredit = "0.5"

// trueAnswer is what a student has really answered, after all corrections so far.
type trueAnswer struct {
	student, id, item, school string
	skills                    []string
	grade                     string
	time                      int64 // Unix seconds
	revision                  int64
}

// rows renders an answer's current form, with one row for each skill.
func (a *trueAnswer) rows() (rows []row) {
	for _, skill := range a.skills {
		rows = append(rows, row{
			student: a.student, id: a.id, item: a.item, school: a.school, skill: skill, grade: a.grade,
			time: a.time, revision: a.revision,
		})
	}
	return rows
}

// export is the way in which a platform hands over its log. The zero value is a log of changes.
type export struct {
	isSnapshot     bool // each file has the current form of every answer
	isRolling      bool // a snapshot has only recent answers, and older answers no longer change
	hasOneName     bool // each snapshot overwrites the last
	keepsRevisions bool // a change leaves the answer's revision as it is
}

// A rolling snapshot has the answers of the last seven lessons.
const (
	lessonSeconds  = 3600
	rollingSeconds = 7 * lessonSeconds
)

// row is a record in a log.
type row struct {
	student, id, item, school, skill, grade string
	time, revision                          int64
	file                                    int // counts from 1
}

// truth generates a school's answers and their changes, and renders them as rows. It knows nothing of the product's rules.
type truth struct {
	chance    *rand.Rand
	rendering rendering
	export    export
	students  []string
	answers   []*trueAnswer
	unsent    []row

	now, revision int64
	ids           int
	files         int
	counts        map[string]int // of each student's answers
}

func newTruth(chance *rand.Rand, r rendering) *truth {
	w := &truth{chance: chance, rendering: r, now: termStart, counts: map[string]int{}}
	for k := range 9 {
		w.students = append(w.students, fmt.Sprint("u", k))
	}
	return w
}

// isIDUnique returns the correct value of data.columns.id_unique.
func (w *truth) isIDUnique() bool { return w.rendering == changeFeed || w.rendering == overwrittenRows }

func (w *truth) draw(prefix string, n int) string { return fmt.Sprint(prefix, w.chance.IntN(n)) }

func (w *truth) drawSkills() []string {
	skills := []string{w.draw("s", 6)}
	if w.chance.IntN(4) == 0 {
		skills = append(skills, w.draw("t", 2))
	}
	return skills
}

func (w *truth) newID() string {
	w.ids++
	return fmt.Sprint("a", w.ids)
}

// write records an answer's current form.
func (w *truth) write(a *trueAnswer) {
	w.revision++
	if a.revision == 0 || !w.export.keepsRevisions {
		a.revision = w.revision
	}
	if !w.export.isSnapshot {
		w.unsent = append(w.unsent, a.rows()...)
	}
}

// exported returns the answers that the platform still exports.
func (w *truth) exported() []*trueAnswer {
	return slices.DeleteFunc(slices.Clone(w.answers), func(a *trueAnswer) bool {
		return w.export.isRolling && a.time <= w.now-rollingSeconds
	})
}

func (w *truth) drawAnswer() *trueAnswer {
	answers := w.exported()
	return answers[w.chance.IntN(len(answers))]
}

func (w *truth) answer(student, id, item string) *trueAnswer {
	a := &trueAnswer{
		student: student, id: id, item: item, school: w.draw("school", 3), skills: w.drawSkills(), grade: w.draw("", 2), time: w.now,
	}
	w.answers = append(w.answers, a)
	w.write(a)
	return a
}

// week adds new answers, and changes some of all answers.
func (w *truth) week() {
	for range 3 {
		w.lesson()
	}
	for range 6 {
		w.correct(w.drawAnswer())
	}
	if w.rendering == changeFeed {
		w.reassign()
	}
}

// lesson lets the students answer, in the way that is typical of the rendering.
func (w *truth) lesson() {
	w.now += lessonSeconds
	item := w.chance.IntN(8)
	name := func(offset int) string { return fmt.Sprint("p", (item+offset)%8) }
	isTeamWork := w.rendering == teamRows && w.chance.IntN(2) == 0
	id := ""
	for k, student := range w.students {
		switch {
		case w.rendering == attemptNumbers:
			w.counts[student]++
			id = fmt.Sprint(w.counts[student])
		case !isTeamWork || k%3 == 0:
			id = w.newID()
		}
		first := w.answer(student, id, name(0))
		switch w.rendering { //nolint:exhaustive // the others have one answer
		case sharedQuizIDs:
			w.answer(student, id, name(1))
		case overwrittenRows:
			w.tryAgain(first)
			w.tryAgain(w.answer(student, w.newID(), name(1)))
		}
	}
}

// tryAgain adds a second try with another outcome.
func (w *truth) tryAgain(first *trueAnswer) {
	second := *first
	second.time += 60
	second.grade = map[string]string{"0": "1", "1": "0"}[first.grade]
	w.answers = append(w.answers, &second)
	w.write(&second)
}

// correct regrades or retags an answer, or only sends it again.
func (w *truth) correct(a *trueAnswer) {
	switch w.chance.IntN(4) {
	case 0:
		a.grade = w.draw("", 2)
	case 1:
		a.grade = halfCredit
	case 2:
		a.skills = w.drawSkills()
	}
	w.write(a)
}

// reassign may merge two accounts, merge two questions, or give one answer to another student.
func (w *truth) reassign() {
	chosen := *w.drawAnswer()
	other := w.students[w.chance.IntN(len(w.students))]
	change := w.chance.IntN(5)
	if change == 0 && other != chosen.student {
		w.students = slices.DeleteFunc(w.students, func(student string) bool { return student == chosen.student })
	}
	for _, a := range w.exported() {
		switch {
		case change == 0 && a.student == chosen.student, change == 1 && a.id == chosen.id:
			a.student = other
		case change == 2 && a.item == chosen.item:
			a.item = "merged"
		default:
			continue
		}
		w.write(a)
	}
}

func (w *truth) erase(student string) {
	w.students = slices.DeleteFunc(w.students, func(s string) bool { return s == student })
	w.answers = slices.DeleteFunc(w.answers, func(a *trueAnswer) bool { return a.student == student })
}

// takeRows returns the rows of the next file in random order. If isLate is true, some changes remain for later.
func (w *truth) takeRows(isLate bool) []row {
	rows := w.unsent
	if w.export.isSnapshot {
		isLate = false
		for _, a := range w.exported() {
			rows = append(rows, a.rows()...)
		}
	}
	w.chance.Shuffle(len(rows), func(a, b int) { rows[a], rows[b] = rows[b], rows[a] })
	late := 0
	if isLate {
		late = len(rows) / 10
	}
	w.unsent = slices.Clone(rows[:late])
	w.files++
	for k := range rows {
		rows[k].file = w.files
	}
	return rows[late:]
}

// events describes each skill of each answer that has a grade, in sorted order.
func (w *truth) events() (all []string) {
	for _, a := range w.answers {
		for _, skill := range a.skills {
			if a.grade != halfCredit {
				all = append(all, describeEvent(a.student, a.item, skill, a.grade == "1", a.time))
			}
		}
	}
	slices.Sort(all)
	return all
}

func describeEvent(student, item, skill string, isCorrect bool, time int64) string {
	return fmt.Sprintf("%s %d %s %s %t", student, time-termStart, item, skill, isCorrect)
}
