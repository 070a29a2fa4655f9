package main

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"cohort/coordinator/wire"
)

// The shape of the workload, which is the same at every size.
const (
	attemptsPerStudent = 20
	skills             = 100
	itemsPerSkill      = 20
	skillsPerStudent   = 4
	segmentLength      = 4096                   // attempts per segment, as in package attempts
	attemptInterval    = 500 * time.Millisecond // between consecutive attempts of the log
	modelName          = "tutor"
)

// erasedStudent is the student who is erased. The others are numbered from firstOther.
const (
	erasedStudent = 0
	firstOther    = 1
)

// workload describes the sealed attempt log of a cluster.
type workload struct {
	students int
	active   int       // number of students whose attempts are interleaved at any point in the log
	end      time.Time // every attempt is older than this time
}

func newWorkload(students, active int, now time.Time) workload {
	return workload{students, min(cmp.Or(active, students), students), now.Add(-time.Minute)}
}

func (w workload) attempts() int { return w.students * attemptsPerStudent }

// segments yields the attempt log one segment at a time. The caller may keep each slice.
func (w workload) segments() iter.Seq[[]wire.Attempt] {
	return func(yield func([]wire.Attempt) bool) {
		random := rand.New(rand.NewPCG(1, 2))
		segment := make([]wire.Attempt, 0, segmentLength)
		seq := 0
		for first := 0; first < w.students; first += w.active {
			for _, k := range random.Perm(min(w.active, w.students-first) * attemptsPerStudent) {
				seq++
				segment = append(segment, w.sealedAttempt(random, first+k/attemptsPerStudent, seq))
				if len(segment) < segmentLength && seq < w.attempts() {
					continue
				}
				if !yield(segment) {
					return
				}
				segment = make([]wire.Attempt, 0, segmentLength)
			}
		}
	}
}

func (w workload) sealedAttempt(random *rand.Rand, student, seq int) wire.Attempt {
	a := newAttempt(random, student)
	age := time.Duration(w.attempts()-seq)*attemptInterval + time.Duration(random.Int64N(int64(attemptInterval)))
	a.Student = studentID(student)
	a.Seq = uint64(seq)
	a.Time = w.end.Add(-age).UnixMicro()
	a.Model = modelName
	return a
}

// newAttempt returns an attempt as an application sends it. Correctness follows a Rasch model.
func newAttempt(random *rand.Rand, student int) wire.Attempt {
	skill := (student + random.IntN(skillsPerStudent)) % skills
	item := skill*itemsPerSkill + random.IntN(itemsPerSkill)
	ability := float64(student%7)/2 - 1
	difficulty := float64(item%9)/3 - 1.5
	return wire.Attempt{
		ID: newUUID(random), Skill: strconv.Itoa(skill), Item: "q" + strconv.Itoa(item),
		Correct: random.Float64() < 1/(1+math.Exp(difficulty-ability)), Elapsed: 2_000 + random.Int64N(60_000),
	}
}

// newUUID returns a version 4 UUID, whose 122 random bits cannot be compressed.
func newUUID(random *rand.Rand) string {
	a, b := random.Uint64(), random.Uint64()
	return fmt.Sprintf("%08x-%04x-4%03x-%04x-%012x", a>>32, a>>16&0xffff, a&0xfff, b>>48&0x3fff|0x8000, b&(1<<48-1))
}

func studentID(student int) string { return "student-" + strconv.Itoa(10_000_000+student) }

// sample returns the kth of n distinct students who are spread evenly over the log. It never returns erasedStudent.
func (w workload) sample(k, n int) int { return firstOther + k*(w.students-firstOther)/n }
