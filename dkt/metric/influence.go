package metric

import (
	"errors"
	"math"
)

// Influence holds a model's AUC and each student's contribution to its sampling error. The confidence interval of the
// difference between two models can be computed from their Influences alone, so comparing many models takes only one
// pass over the answers per model.
//
// The method is that of DeLong et al. (Biometrics 44, 1988), with the answers of a student summed as a cluster (Obuchowski,
// Biometrics 53, 1997).
type Influence struct {
	AUC      float64
	Students []float64 // indexed by student number; sums to 0
}

// NewInfluence returns each student's influence on the AUC of the logits z. Students are numbered from 0, and right
// holds labels of 0 or 1.
func NewInfluence(z []float32, right []uint8, student []int32) (Influence, error) {
	p := Paired{Candidate: z, Baseline: z, Right: right, Student: student}
	students, err := p.students()
	if err != nil {
		return Influence{}, err
	}
	ranked := newRanking(z, p)
	if all := ranked.count(); all[0] == 0 || all[1] == 0 {
		return Influence{}, ErrOneClass
	}
	return ranked.influence(students), nil
}

// influence implements NewInfluence for a ranking that has both correct and wrong answers.
func (r ranking) influence(students int) Influence {
	// A correct answer's placement is the fraction of wrong answers that rank below it. A wrong answer's placement is
	// the fraction of correct answers that rank above it. The AUC is the mean placement in either class.
	all := r.count()
	in := Influence{Students: make([]float64, students)}
	r.eachPlacement(all, func(_, kind uint32, placement float64) { in.AUC += float64(placement / all[kind] / 2) })
	r.eachPlacement(all, func(student, kind uint32, placement float64) {
		in.Students[student] += (placement - in.AUC) / all[kind]
	})
	return in
}

// count returns the numbers of wrong and correct answers.
func (r ranking) count() (n [2]float64) {
	for _, code := range r {
		n[code&1]++
	}
	return n
}

// eachPlacement calls visit for each answer; kind is 1 if the answer is correct and 0 otherwise. The argument all must
// be r.count().
func (r ranking) eachPlacement(all [2]float64, visit func(student, kind uint32, placement float64)) {
	var below [2]float64
	for first, k := 0, 0; k < len(r); k++ {
		if r[k]&2 == 0 {
			continue
		}
		ties := r[first : k+1]
		equal := ties.count()
		placement := [2]float64{1 - (below[1]+float64(equal[1]/2))/all[1], (below[0] + float64(equal[0]/2)) / all[0]}
		for _, code := range ties {
			visit(code>>2, code&1, placement[code&1])
		}
		first = k + 1
		below = [2]float64{below[0] + equal[0], below[1] + equal[1]}
	}
}

// minStudents is the minimum number of students for which the error of a difference is approximately normal.
const minStudents = 10

// ErrFewStudents means that there are too few students for a confidence interval.
var ErrFewStudents = errors.New("fewer than 10 students were tested")

// Interval returns the 95% confidence interval of the AUC over students, or ErrFewStudents.
func (in Influence) Interval() (low, high float64, err error) {
	if len(in.Students) < minStudents {
		return 0, 0, ErrFewStudents
	}
	squares := 0.0
	for _, own := range in.Students {
		squares += float64(own * own)
	}
	margin := marginOf(squares, len(in.Students))
	return max(in.AUC-margin, 0), min(in.AUC+margin, 1), nil
}

// Difference returns this model's AUC minus that of another model on the same students, and the 95% confidence interval
// of the difference.
func (in Influence) Difference(other Influence) (difference, low, high float64, err error) {
	if len(in.Students) != len(other.Students) {
		return 0, 0, 0, errors.New("the two models were tested on different students")
	}
	if len(in.Students) < minStudents {
		return 0, 0, 0, ErrFewStudents
	}
	squares := 0.0
	for k, own := range in.Students {
		d := own - other.Students[k]
		squares += float64(d * d)
	}
	margin := marginOf(squares, len(in.Students))
	difference = in.AUC - other.AUC
	return difference, difference - margin, difference + margin, nil
}

// marginOf returns half the width of a 95% confidence interval, given the sum of the students' squared influences.
func marginOf(squares float64, students int) float64 {
	// The quantile of Student's t with n−1 degrees of freedom, by the first terms of its expansion (Abramowitz and Stegun 26.7.5).
	free := float64(students - 1)
	t := 1.96 + 2.372/free + 2.823/(free*free)
	return float64(t * math.Sqrt(squares*(free+1)/free))
}
