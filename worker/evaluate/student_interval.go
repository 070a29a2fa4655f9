package evaluate

import (
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dkt/metric"
)

// withStudentInterval returns a segment with its number of students and, if there are enough, its AUC's confidence interval over
// students. The segment consists of the answers k for which in[k] is true.
func (c *comparison) withStudentInterval(s wire.Segment, in []bool) (wire.Segment, error) {
	students := selectWhere(c.paired.Student, in, true)
	numbers := numberStudents(students)
	for k, student := range students {
		students[k] = numbers[student] // a student without an answer in the segment must not count
	}
	s.Students = len(numbers)
	influence, err := metric.NewInfluence(selectWhere(c.paired.Candidate, in, true), selectWhere(c.paired.Right, in, true), students)
	if err != nil {
		return s, fmt.Errorf("compute the confidence interval for %s: %w", s.Name, err)
	}
	s.AUCLow, s.AUCHigh, err = influence.Interval()
	if errors.Is(err, metric.ErrFewStudents) {
		return s, nil
	}
	return s, err
}

// numberStudents numbers the distinct students of some answers from 0, in the order of their first answers.
func numberStudents(students []int32) map[int32]int32 {
	numbers := map[int32]int32{}
	for _, student := range students {
		if _, ok := numbers[student]; !ok {
			numbers[student] = int32(len(numbers))
		}
	}
	return numbers
}
