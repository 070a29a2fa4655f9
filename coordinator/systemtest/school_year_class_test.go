package systemtest

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"cohort/coordinator/wire"
)

// A simulated school year has one lesson a week, and a break of six weeks before lesson firstAfterHoliday.
const (
	lessonsPerYear    = 24
	firstAfterHoliday = 18
	schoolSkills      = 6
	schoolWeek        = 7 * 24 * time.Hour
)

// lessonTime returns the start of a lesson.
func lessonTime(lesson int) time.Time {
	if lesson >= firstAfterHoliday {
		lesson += 5
	}
	return time.Date(1999, 3, 1, 9, 0, 0, 0, time.UTC).Add(time.Duration(lesson) * schoolWeek)
}

// simLearner is a simulated student. Each answer improves a skill, and up to two thirds of the gain is forgotten over
// several weeks.
type simLearner struct {
	random  *rand.Rand
	ability float64 // ability and learned are both in logits
	learned [schoolSkills]float64
	last    [schoolSkills]time.Time
}

// attend returns the eight answers of a lesson. Before the holiday, half are on the current skill; the others are revision.
// All courses use the same skill names, items and attempt IDs, so only the course separates them.
func (s *simLearner) attend(lesson int) (answers []wire.Attempt) {
	current := min(lesson/3, schoolSkills-1)
	for k := range 8 {
		skill, item, at := current, s.random.IntN(8), lessonTime(lesson).Add(time.Duration(k)*time.Minute)
		if k >= 4 || lesson >= firstAfterHoliday {
			skill = s.random.IntN(current + 1)
		}
		s.learned[skill] *= 0.35 + 0.65*math.Exp(-float64(at.Sub(s.last[skill]))/float64(5*schoolWeek))
		logit := s.ability + s.learned[skill] - 0.15*float64(skill+item)
		s.learned[skill], s.last[skill] = s.learned[skill]+0.17*(3.2-s.learned[skill]), at
		answers = append(answers, wire.Attempt{
			ID: fmt.Sprint(lesson, "-", k), Skill: fmt.Sprint("unit", skill), Item: fmt.Sprint("q", skill, "-", item),
			Correct: s.random.Float64() < 1/(1+math.Exp(-logit)), Time: at.UnixMicro(),
		})
	}
	return answers
}

// schoolYearLog returns the answers of 200 students in a whole year, as CSV.
func schoolYearLog(random *rand.Rand) []byte {
	log := bytes.NewBufferString("user_id,problem_id,skill_id,correct,time\n")
	for student := range 200 {
		s := simLearner{random: random, ability: 0.9 * random.NormFloat64()}
		for lesson := range lessonsPerYear {
			for _, a := range s.attend(lesson) {
				fmt.Fprintf(log, "%d,%s,%s,%t,%s\n", student, a.Item, a.Skill, a.Correct, time.UnixMicro(a.Time).UTC().Format(time.RFC3339))
			}
		}
	}
	return log.Bytes()
}
