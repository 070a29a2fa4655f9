package simulate

import (
	"errors"
	"fmt"
)

// returnProbability is the probability that a learner comes back in the following week. See ReturningWeek.
const returnProbability = 0.75

// ReturningWeek is like Week, but learners come back. Each week has c.Students new learners. After each week, a learner
// returns with probability 0.75 and keeps the knowledge gained so far. The argument stay limits a learner's total
// number of weeks.
func ReturningWeek(c Config, d Drift, week, stay int, yield func(Answer) error) error {
	if err := errors.Join(c.Validate(), d.check(c, week)); err != nil {
		return fmt.Errorf("simulate: %w", err)
	}
	var worlds []*world // one per week, starting at the earliest learners' first week
	first := max(week-stay+1, 0)
	for n := first; n <= week; n++ {
		w := newWorld(c)
		w.drift(d, n)
		worlds = append(worlds, w)
	}
	order := int64(0)
	for student := first * c.Students; student < (week+1)*c.Students; student++ {
		for _, a := range lastWeekOf(student, worlds[student/c.Students-first:]) {
			order++
			a.Order = order
			if err := yield(a); err != nil {
				return err
			}
		}
	}
	return nil
}

// lastWeekOf simulates a learner over consecutive weeks, one per element of worlds, and returns the last week's
// answers. It returns nil if the learner drops out before that week.
func lastWeekOf(student int, worlds []*world) (answers []Answer) {
	c := worlds[0].c
	l := newLearner(worlds[0], student)
	r := newStream(c.Seed, streamReturn, uint32(student))
	for n, w := range worlds {
		if n > 0 && r.uniform() >= returnProbability {
			return nil
		}
		l.w = w
		answers = answers[:0]
		clock := int64(r.below(weekLength - sitting))
		for range l.length(c.Answers) {
			a := l.answer()
			a.At = clock
			answers = append(answers, a)
			clock += int64(shortest + r.below(longest-shortest))
		}
	}
	return answers
}
