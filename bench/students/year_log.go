package main

import (
	"bufio"
	"errors"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// The shape of a year's log.
const (
	yearSkills        = 200
	yearItemsPerSkill = 100
	yearAnswers       = 1800
	longAnswers       = 30_000
	longStudents      = 20
	demoAnswers       = 79_000
	lessonAnswers     = 10 // consecutive answers on one skill
	schoolDays        = 180
	yearLength        = 360 * 24 * time.Hour
)

// sourceOnlyStudent has no attempts, and one answer in each exported file. The answers show which files are served.
const sourceOnlyStudent = "source-only"

// yearLog describes an attempt log that spans a year.
type yearLog struct {
	active, short int // numbers of students with yearAnswers and with attemptsPerStudent answers
	start         time.Time
	items         []string
}

func newYearLog(active, short int, now time.Time) *yearLog {
	l := &yearLog{active: active, short: short, start: now.Add(-yearLength - time.Minute)}
	random := rand.New(rand.NewPCG(3, 4))
	for range yearSkills * yearItemsPerSkill {
		l.items = append(l.items, newUUID(random))
	}
	return l
}

// learner generates the answers of one student.
type learner struct {
	number   int
	id       string
	restored int // number of answers in the generated log

	mu   sync.Mutex // held during a loop, so that the student's answers arrive in order
	sent int        // number of further answers
}

// roster lists the students of a log.
type roster struct {
	active, short, long []*learner
	demo                *learner
	probe               *learner // serves the benchmark's own checks
	all                 []*learner
}

func (l *yearLog) newRoster() (r roster) {
	random := rand.New(rand.NewPCG(5, 6))
	add := func(students, answers int) []*learner {
		for range students {
			r.all = append(r.all, &learner{number: len(r.all), id: newUUID(random), restored: answers})
		}
		return r.all[len(r.all)-students:]
	}
	r.active = add(l.active, yearAnswers)
	r.short = add(l.short, attemptsPerStudent)
	r.long = add(longStudents, longAnswers)
	r.demo = add(1, demoAnswers)[0]
	r.probe = add(1, attemptsPerStudent)[0]
	return r
}

func (l *yearLog) attempts() (n int) {
	for _, s := range l.newRoster().all {
		n += s.restored
	}
	return n
}

// skillAt returns the skill of the student's kth answer. Every fifth lesson reviews an earlier skill.
func (s *learner) skillAt(k int) int {
	lesson := k / lessonAnswers
	position := lesson - lesson/5
	if lesson%5 == 4 {
		position = (s.number + 7919*lesson) % position
	}
	const startingPoints = 4
	return (s.number%startingPoints*yearSkills/startingPoints + position) % yearSkills
}

func skillName(skill int) string { return "skill-" + strconv.Itoa(skill%yearSkills) }

// answer returns the student's kth answer, without a time. Correctness follows a Rasch model, and improves in a lesson.
func (l *yearLog) answer(s *learner, k int) wire.Attempt {
	random := rand.New(rand.NewPCG(uint64(s.number), uint64(k)))
	skill := s.skillAt(k)
	item := skill*yearItemsPerSkill + random.IntN(yearItemsPerSkill)
	ability := float64(s.number%7)/3 - 1 + float64(k%lessonAnswers)/5
	difficulty := float64(item%9)/3 - 1.5
	return wire.Attempt{
		ID: newUUID(random), Student: s.id, Skill: skillName(skill), Item: l.items[item],
		Correct: random.Float64() < 1/(1+math.Exp(difficulty-ability)), Elapsed: 2_000 + random.Int64N(60_000),
	}
}

// answersBefore returns how many answers the student gave before a school day. A short history lies in the last days.
func (s *learner) answersBefore(day int) int {
	perDay := max(lessonAnswers, (s.restored+schoolDays-1)/schoolDays)
	return max(0, s.restored-(schoolDays-day)*perDay)
}

// answersOn returns the student's answers on a school day.
func (l *yearLog) answersOn(s *learner, day int) (all []wire.Attempt) {
	// Sessions start within six hours, and end before the day does.
	at := l.start.Add(yearLength/schoolDays*time.Duration(day+1) - 14*time.Hour + time.Duration(s.number*7919%21_600)*time.Second)
	for k := s.answersBefore(day); k < s.answersBefore(day+1); k++ {
		a := l.answer(s, k)
		at = at.Add(time.Duration(a.Elapsed) * time.Millisecond)
		a.Time = at.UnixMicro()
		all = append(all, a)
	}
	return all
}

// segments yields the log one segment at a time. The caller may keep each slice. A session's answers are adjacent.
func (l *yearLog) segments() iter.Seq[[]wire.Attempt] {
	return func(yield func([]wire.Attempt) bool) {
		students := l.newRoster().all
		var pending []wire.Attempt
		var seq uint64
		for k := range schoolDays * len(students) {
			for _, a := range l.answersOn(students[k%len(students)], k/len(students)) {
				seq++
				a.Seq = seq
				a.Model = modelName
				pending = append(pending, a)
			}
			if len(pending) <= segmentLength {
				continue
			}
			if !yield(slices.Clone(pending[:segmentLength])) {
				return
			}
			pending = slices.Delete(pending, 0, segmentLength)
		}
		yield(pending)
	}
}

// export writes attempts to a CSV file, and adds an answer of sourceOnlyStudent.
func (l *yearLog) export(path string, batches iter.Seq[[]wire.Attempt]) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(file, 1<<20)
	_, _ = out.WriteString("id,student,item,skill,correct,time,elapsed\n") // Flush reports the error
	write := func(a wire.Attempt) {
		_, _ = fmt.Fprintf(out, "%s,%s,%s,%s,%t,%d,%d\n", a.ID, a.Student, a.Item, a.Skill, a.Correct, a.Time, a.Elapsed) // Flush reports the error
	}
	for batch := range batches {
		for _, a := range batch {
			write(a)
		}
	}
	marker := l.answer(&learner{id: sourceOnlyStudent, number: rand.Int()}, 0)
	marker.Time = time.Now().UnixMicro()
	write(marker)
	return errors.Join(out.Flush(), file.Close())
}
