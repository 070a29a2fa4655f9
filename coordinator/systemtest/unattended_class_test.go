//go:build quarter

package systemtest

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"cohort/coordinator/wire"
)

const (
	itemsPerUnit     = 12
	answersPerLesson = 8

	// bestPupil answers every question correctly.
	bestPupil = "pupil0"
)

// A pupil is a simulated student of one course.
type pupil struct {
	id        string
	ability   float64     // in logits
	firstUnit int         // the unit that the first class was on when the pupil began with unit 0
	practice  map[int]int // answers by unit
	given     int         // number of answers
	served    int         // length of the history that the cluster served last
}

// A yearCourse is a course whose classes begin a new unit in each week of lessons.
type yearCourse struct {
	name     string
	random   *rand.Rand
	pupils   []*pupil
	enrolled int
	unit     int // of the first class

	replicas int          // the number that a user asked for last
	versions map[int]bool // the versions that have served
	declined int          // number of runs that trained a version and did not promote it
	skipped  int          // number of runs that skipped the training
}

func newYearCourse(name string, random *rand.Rand) *yearCourse {
	c := &yearCourse{name: name, random: random, versions: map[int]bool{}}
	c.enrolClass(50)
	return c
}

// enrolClass adds pupils who begin with unit 0. All courses use the same IDs.
func (c *yearCourse) enrolClass(size int) {
	for range size {
		c.pupils = append(c.pupils, &pupil{
			id: fmt.Sprint("pupil", c.enrolled), ability: c.random.NormFloat64(), firstUnit: c.unit, practice: map[int]int{},
		})
		c.enrolled++
	}
}

// teach returns the answers of a lesson. A quarter of them revise the previous unit.
func (c *yearCourse) teach(pupils []*pupil, start time.Time) answerBook {
	book := answerBook{}
	for _, p := range pupils {
		for k := range answersPerLesson {
			unit := c.unit - p.firstUnit
			if k%4 == 3 {
				unit = max(unit-1, 0)
			}
			book[p.id] = append(book[p.id], c.answer(p, unit, start.Add(time.Duration(k)*time.Minute)))
		}
	}
	return book
}

// answer returns a pupil's answer to a random item. Units and items differ in difficulty, and practice helps.
func (c *yearCourse) answer(p *pupil, unit int, at time.Time) wire.Attempt {
	item := c.random.IntN(itemsPerUnit)
	difficulty := 0.4*float64(item-6) + 0.4*float64(unit%3)
	learned := 2 * (1 - math.Exp(-float64(p.practice[unit])/8))
	chance := 1 / (1 + math.Exp(difficulty-p.ability-learned))
	p.practice[unit]++
	p.given++
	return wire.Attempt{
		ID:      fmt.Sprint(p.id, "-", p.given),
		Skill:   fmt.Sprint("unit", unit),
		Item:    fmt.Sprint("question", unit, "-", item),
		Correct: p.id == bestPupil || c.random.Float64() < chance,
		Time:    at.UnixMicro(),
	}
}

// exportOf returns answers as CSV, with the columns of the pipeline template.
func exportOf(book answerBook, inverted bool) []byte {
	text := bytes.NewBufferString("id,user_id,problem_id,skill_id,correct,answered_at\n")
	for _, student := range book.students() {
		for _, a := range book[student] {
			at := time.UnixMicro(a.Time).UTC().Format(time.RFC3339)
			fmt.Fprintf(text, "%s,%s,%s,%s,%t,%s\n", a.ID, student, a.Item, a.Skill, a.Correct != inverted, at)
		}
	}
	return text.Bytes()
}
