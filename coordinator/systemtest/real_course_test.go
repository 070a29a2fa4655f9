package systemtest

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
	"cohort/dataplane/table/logtest"
)

// maxLessonQuestions is the number of questions after which a lesson counts as endless.
const maxLessonQuestions = 300

// realCourse takes simulated students through the lessons of a real course.
type realCourse struct {
	*progressCourse
	chance  *rand.Rand
	Lessons []struct {
		Name   string
		Skills []string
	}
	Items []realItem
}

type realItem struct {
	Item    string
	Skills  []string
	Options uint8
}

// courseStudent knows a skill or does not, and may learn it from each question.
type courseStudent struct {
	id        string
	slip      float64
	knows     map[string]bool
	answers   int
	questions []int // by lesson
}

func TestRealCourse_StudentsFinishEveryLessonAcrossTheHandover(t *testing.T) {
	t.Parallel()
	tiertest.SkipRepetition(t, "TestProgress_IsEqualOnEveryRouteWithEveryModel and the tests of prerequisites, on a real course")
	path := logtest.RealLog(t, "oatutor_algebra_course.json.gz")
	withProgressCourse(t, func(course *progressCourse) {
		c := &realCourse{progressCourse: course, chance: rand.New(rand.NewPCG(seedtest.Seed(t), 0))}
		c.read(path)
		half := len(c.Lessons) / 2
		flawless := c.newStudent("flawless", 0, len(c.Lessons))
		average := c.newStudent("average", 0.1, 0)
		placed := c.newStudent("placed", 0.1, half)
		students := []*courseStudent{flawless, average, placed}

		c.serveStarter()
		done := map[string][]string{}
		for _, s := range students {
			c.studyUpTo(s, half)
			done[s.id] = c.doneSkills(s)
		}
		c.sendEarlierClass(len(c.Lessons) * 3 / 4) // the last lessons are new to the trained model
		c.serveTrained("model: {kind: rekt}, train: {epochs: 2}")
		for _, s := range students {
			if got := c.doneSkills(s); !slices.Equal(got, done[s.id]) {
				t.Errorf("%s after the handover: got the done skills %v, want %v", s.id, got, done[s.id])
			}
		}

		c.studyUpTo(flawless, len(c.Lessons))
		c.studyUpTo(average, len(c.Lessons))
		placedLater := c.newStudent("placed after the handover", 0.1, half)
		c.studyUpTo(placedLater, half)
		for _, s := range append(students, placedLater) {
			c.logQuestions(s)
		}

		c.wantAuthorsOrder()
		c.stopModel()
		c.wantAuthorsOrder()
	})
}

// wantAuthorsOrder offers two skills against the order of the training data.
func (c *realCourse) wantAuthorsOrder() {
	c.t.Helper()
	skills := []string{c.Lessons[9].Skills[0], c.Lessons[0].Skills[0]}
	r, err := c.api.NextQuestion(c.t.Context(), "physics", "newcomer", wire.NextRequest{Skills: skills})
	c.must(err)
	if r.Next.Skill != skills[0] {
		c.t.Errorf("got the skill %s, want %s", r.Next.Skill, skills[0])
	}
}

func (c *realCourse) read(path string) {
	file, err := os.Open(path)
	c.must(err)
	defer file.Close() //nolint:errcheck // read only
	text, err := gzip.NewReader(file)
	c.must(err)
	c.must(json.NewDecoder(text).Decode(c))
	if len(c.Lessons) != 71 {
		c.t.Fatalf("got %d lessons, want 71", len(c.Lessons))
	}
}

// newStudent returns a student who knows the skills of the first lessons, and about a quarter of the other skills.
func (c *realCourse) newStudent(id string, slip float64, knownLessons int) *courseStudent {
	s := &courseStudent{id: id, slip: slip, knows: map[string]bool{}}
	for k, lesson := range c.Lessons {
		for _, skill := range lesson.Skills {
			s.knows[skill] = s.knows[skill] || k < knownLessons || c.chance.IntN(4) == 0
		}
	}
	return s
}

func (c *realCourse) itemsOn(skills ...string) (items []realItem) {
	for _, item := range c.Items {
		if slices.ContainsFunc(item.Skills, func(skill string) bool { return slices.Contains(skills, skill) }) {
			items = append(items, item)
		}
	}
	return items
}

// answer returns a student's tries on an item. The student retries up to twice after an error.
func (c *realCourse) answer(s *courseStudent, item realItem) (tries []wire.Attempt) {
	const learningRate = 0.2
	p := 1 - s.slip
	if slices.ContainsFunc(item.Skills, func(skill string) bool { return !s.knows[skill] }) {
		p = 1 / float64(cmp.Or(item.Options, 5))
	}
	for correct := false; !correct && len(tries) < 3; {
		isLastOption := len(tries)+1 == int(item.Options)
		correct = isLastOption || c.chance.Float64() < p
		s.answers++
		tries = append(tries, wire.Attempt{
			ID: fmt.Sprint(s.answers), Item: item.Item, Skills: wire.NewSkillList(item.Skills...), Options: item.Options, Correct: correct,
			Time: time.Now().Add(time.Duration(s.answers)*10*time.Second - 24*time.Hour).UnixMicro(),
		})
	}
	for _, skill := range item.Skills {
		s.knows[skill] = s.knows[skill] || c.chance.Float64() < learningRate
	}
	return tries
}

func (c *realCourse) send(s *courseStudent, attempts []wire.Attempt) {
	for part := range slices.Chunk(attempts, 1000) {
		_, err := c.api.SendAttemptsWith(c.t.Context(), "physics", s.id, part, wire.Selection{Fields: []string{}})
		c.must(err)
	}
}

// sendEarlierClass adds training data: a class that has answered six questions on each skill of the first lessons.
func (c *realCourse) sendEarlierClass(lessons int) {
	for n := range 16 {
		s := c.newStudent(physicsStudent(n), 0.1, 0)
		var attempts []wire.Attempt
		for _, lesson := range c.Lessons[:lessons] {
			for _, skill := range lesson.Skills {
				items := c.itemsOn(skill)
				for range 6 {
					attempts = append(attempts, c.answer(s, drawFrom(c.chance, items...))...)
				}
			}
		}
		c.send(s, attempts)
	}
}

// studyUpTo lets a student continue until the given number of lessons is finished.
func (c *realCourse) studyUpTo(s *courseStudent, lessons int) {
	for _, lesson := range c.Lessons[len(s.questions):lessons] {
		s.questions = append(s.questions, c.studyLesson(s, lesson.Name, c.itemsOn(lesson.Skills...)))
		done := c.doneSkills(s)
		for _, skill := range lesson.Skills {
			if !slices.Contains(done, skill) {
				c.t.Fatalf("%s has finished %s, but skill %s is not done", s.id, lesson.Name, skill)
			}
		}
	}
}

// studyLesson answers the recommended items until the lesson is finished, and returns their number.
func (c *realCourse) studyLesson(s *courseStudent, lesson string, items []realItem) int {
	var request wire.NextRequest
	for _, item := range items {
		request.Items = append(request.Items, wire.Question{Item: item.Item, Skills: wire.NewSkillList(item.Skills...)})
	}
	for questions := 0; ; questions++ {
		r, err := c.api.NextQuestion(c.t.Context(), "physics", s.id, request)
		c.must(err)
		if r.Next == nil || r.Model.Version != c.version || questions > maxLessonQuestions {
			c.t.Fatalf("%s in %s, after %d questions: got %+v", s.id, lesson, questions, r)
		}
		if r.Finished {
			return questions
		}
		chosen := slices.IndexFunc(items, func(item realItem) bool { return item.Item == r.Next.Item })
		c.send(s, c.answer(s, items[chosen]))
	}
}

func (c *realCourse) doneSkills(s *courseStudent) (done []string) {
	for name, skill := range c.view(s.id, "limit=1").Progress.Skills {
		if skill.Done {
			done = append(done, name)
		}
	}
	slices.Sort(done)
	return done
}

func (c *realCourse) logQuestions(s *courseStudent) {
	var halves [2]int
	for k, questions := range s.questions {
		halves[min(k/(len(c.Lessons)/2), 1)] += questions
	}
	longest := slices.Max(s.questions)
	c.t.Logf("%s: %d lessons, %d questions in the first half and %d in the second, %d answers; %s is the longest, with %d questions",
		s.id, len(s.questions), halves[0], halves[1], s.answers, c.Lessons[slices.Index(s.questions, longest)].Name, longest)
}
