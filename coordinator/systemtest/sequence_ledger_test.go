package systemtest

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// The courses share their student, skill and item IDs, so that a mix-up changes a history.
const (
	liveCourse     = "music" // begins with a starter, and has only the attempt log
	exportedCourse = "latin" // begins with an exported file, to which the attempt log adds
)

var schoolCourses = []string{liveCourse, exportedCourse}

const (
	firstClassSize = 40 // enough students for a trained model to replace the starter
	firstAnswers   = 20 // answers of a new student
)

// answerBook has the answers of each student, oldest first.
type answerBook map[string][]wire.Attempt

func (b answerBook) students() []string { return slices.Sorted(maps.Keys(b)) }

// bookColumns is the column mapping for answerBook.csv.
const bookColumns = "{id: answer, student: learner, item: question, skill: topic, correct: right, time: at, time_unit: us}"

func (b answerBook) csv() []byte {
	text := bytes.NewBufferString("answer,learner,question,topic,right,at\n")
	digits := map[bool]int{true: 1}
	for _, student := range b.students() {
		for _, a := range b[student] {
			fmt.Fprintf(text, "%s,%s,%s,%s,%d,%d\n", a.ID, student, a.Item, a.Skill, digits[a.Correct], a.Time)
		}
	}
	return text.Bytes()
}

// courseLedger is the reference for a course: it records what the cluster has acknowledged.
type courseLedger struct {
	name      string
	enrolled  int // number of student IDs that were used
	answers   answerBook
	exported  answerBook // the contents of the exported file, which corrections do not change
	added     exportLedger
	wrongKeys []wire.ItemResolution // the resolutions in force
	undone    map[string]bool       // items whose resolution was undone
	settings  jobfile.DeploySpec    // zero while the model is not deployed
	stopped   bool                  // a user has stopped the model, and has not started it again
	named     map[int]bool          // the versions that a user has just asked for; true if an admin has overridden the gates

	pipeline    string // the current name of the course's pipeline
	wasRenamed  bool
	checksDrift bool // the course's job file enables the drift gates
}

func newCourseLedger(name string) *courseLedger {
	c := &courseLedger{name: name, pipeline: name, answers: answerBook{}, exported: answerBook{}, undone: map[string]bool{}}
	c.named = map[int]bool{}
	for name == exportedCourse && c.enrolled < firstClassSize {
		student := c.newStudent()
		c.exported[student] = c.nextAnswers(student, firstAnswers)
		c.answers[student] = slices.Clone(c.exported[student])
	}
	return c
}

func (c *courseLedger) newStudent() string {
	c.enrolled++
	return fmt.Sprintf("learner%03d", c.enrolled)
}

// regulars returns the few students whom operations choose, so that different operations meet in one history.
func (c *courseLedger) regulars() []string {
	students := c.answers.students()
	return students[:min(3, len(students))]
}

// nextAnswers returns answers that continue a student's history. They follow the pattern of answersOfStudent, and
// are all older than the simulation, so every wrong-key resolution covers them. They are ten minutes apart, because an
// attempt within five minutes of a similar exported answer counts as its duplicate.
func (c *courseLedger) nextAnswers(student string, count int) (answers []wire.Attempt) {
	given := len(c.answers[student])
	chance := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(c.name+student))), uint64(given)))
	correct := chance.IntN(2) == 0
	for k := given; k < given+count; k++ {
		if chance.IntN(20) > 0 {
			correct = !correct
		}
		item := chance.IntN(8)
		answers = append(answers, wire.Attempt{
			ID: fmt.Sprint(student, ".", k), Skill: fmt.Sprint("topic", item%2), Item: fmt.Sprint("question", item), Correct: correct,
			Time: time.Date(1999, 12, 28, 8, 10*k, 0, 0, time.UTC).UnixMicro(),
		})
	}
	return answers
}

func (c *courseLedger) hasWrongKey(item string) bool {
	return slices.ContainsFunc(c.wrongKeys, func(r wire.ItemResolution) bool { return r.Item == item })
}

// countedAnswers returns a student's answers, without those to questions with a wrong key.
func (c *courseLedger) countedAnswers(student string) []wire.Attempt {
	return slices.DeleteFunc(slices.Clone(c.answers[student]), func(a wire.Attempt) bool { return c.hasWrongKey(a.Item) })
}

// countAnswers returns the number of counted answers of all students.
func (c *courseLedger) countAnswers() (n int) {
	for student := range c.answers {
		n += len(c.countedAnswers(student))
	}
	return n
}
