package main

import (
	"fmt"
	"hash/fnv"
	"math"
	"math/rand/v2"
)

// day is a day in seconds. All simulated times are Unix times in seconds.
const day = 24 * 60 * 60

// A student is a simulated student, whose true knowledge only the oracle and the measurements may read.
type student interface {
	// answer returns whether the student answers the item correctly, and then lets the student learn from it.
	answer(skill, item int, now int64) bool
	// knows reports whether the student truly knows the skill.
	knows(skill int, now int64) bool
	// ready reports whether the student knows enough of the skill's prerequisites to learn it at full speed.
	ready(skill int, now int64) bool
}

// A world is a course together with a model of its students. Skills are numbered in curriculum order.
type world struct {
	name          string
	prerequisites [][]int // the prerequisites of each skill
	items         int     // per skill
	options       []uint8 // the number of options of each skill's questions; nil if the application does not send it
	horizons      []int   // replaces the default numbers of answers after which students are measured
	// newStudent draws a student. The generator is the student's own, and also decides the answers.
	newStudent func(w *world, random *rand.Rand) student
}

// worlds lists the student models. Their constants are fixed: a change would invalidate comparisons between policies.
func worlds() []*world {
	return []*world{bktWorld(), forgettingWorld(), factorsWorld(), memoryWorld(), guessingWorld(), placedWorld()}
}

func (w *world) skills() int { return len(w.prerequisites) }

// prerequisites builds the prerequisites of a course with n skills.
func prerequisites(n int, of func(skill int) []int) [][]int {
	after := make([][]int, n)
	for skill := range after {
		after[skill] = of(skill)
	}
	return after
}

func skillName(skill int) string { return fmt.Sprintf("s%02d", skill) }

func itemName(skill, item int) string { return fmt.Sprintf("s%02d-%d", skill, item) }

// seeded returns a generator that depends only on the label.
func seeded(label string) *rand.Rand {
	hash := fnv.New64a()
	hash.Write([]byte(label))
	return rand.New(rand.NewPCG(hash.Sum64(), 0x9e3779b97f4a7c15))
}

// content holds the properties of a course that all of its students share.
type content struct {
	easiness   []float64   // by skill
	difficulty [][]float64 // by skill and item
}

// drawContent draws the content of the named course, with the given standard deviations.
func drawContent(name string, skills, items int, skillDeviation, itemDeviation float64) *content {
	return &content{
		easiness:   normalTable(name+" skills", 1, skills, skillDeviation)[0],
		difficulty: normalTable(name+" items", skills, items, itemDeviation),
	}
}

// normalTable draws a table of values with mean 0 and the given standard deviation.
func normalTable(label string, rows, columns int, deviation float64) [][]float64 {
	random := seeded(label)
	table := make([][]float64, rows)
	for row := range table {
		for range columns {
			table[row] = append(table[row], deviation*random.NormFloat64())
		}
	}
	return table
}

func sigmoid(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
