package metric

import (
	"errors"
	"math"
)

// Influence has a model's AUC, and the part that each student has in its error. From those of two models follows the interval
// of their difference without the answers, so that comparing many models takes one pass over the answers of each.
//
// The method is that of DeLong et al. (Biometrics 44, 1988), with the answers of a student summed as a cluster (Obuchowski,
// Biometrics 53, 1997).
type Influence struct {
	AUC      float64
	Students []float64 // by number; their sum is 0
}

// NewInfluence returns the influence of students, who are numbered from 0, on the AUC of the logits z. right is 0 or 1.
func NewInfluence(z []float32, right []uint8, student []int32) (Influence, error) {
	p := Paired{Candidate: z, Baseline: z, Right: right, Student: student}
	students, err := p.students()
	if err != nil {
		return Influence{}, err
	}
	ranked := newRanking(z, p)
	all := ranked.count()
	if all[0] == 0 || all[1] == 0 {
		return Influence{}, ErrOneClass
	}
	// An answer's placement is the share of the answers of the other kind with which it is in the right order. The AUC is the
	// mean placement of either kind.
	in := Influence{Students: make([]float64, students)}
	ranked.eachPlacement(all, func(_, kind uint32, placement float64) { in.AUC += float64(placement / all[kind] / 2) })
	ranked.eachPlacement(all, func(student, kind uint32, placement float64) {
		in.Students[student] += (placement - in.AUC) / all[kind]
	})
	return in, nil
}

// count returns how many answers are wrong, and how many are right.
func (r ranking) count() (n [2]float64) {
	for _, code := range r {
		n[code&1]++
	}
	return n
}

// eachPlacement calls visit for each answer; kind is 1 for a right one. all is the result of count.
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
		first, below = k+1, [2]float64{below[0] + equal[0], below[1] + equal[1]}
	}
}

// fewestStudents is from how many students on the error of a difference is near enough to normal.
const fewestStudents = 10

// ErrFewStudents says that there are too few students for an interval.
var ErrFewStudents = errors.New("fewer than 10 students were tested")

// Difference returns by how much the AUC is higher than that of another model on the same students, and the bounds of the 95 %
// interval of that.
func (in Influence) Difference(other Influence) (difference, low, high float64, err error) {
	if len(in.Students) != len(other.Students) {
		return 0, 0, 0, errors.New("the two models were tested on different students")
	}
	if len(in.Students) < fewestStudents {
		return 0, 0, 0, ErrFewStudents
	}
	squares := 0.0
	for k, own := range in.Students {
		d := own - other.Students[k]
		squares += float64(d * d)
	}
	// The quantile of Student's t with n−1 degrees of freedom, by the first terms of its expansion (Abramowitz and Stegun 26.7.5).
	free := float64(len(in.Students) - 1)
	t := 1.96 + 2.372/free + 2.823/(free*free)
	margin := float64(t * math.Sqrt(squares*(free+1)/free))
	difference = in.AUC - other.AUC
	return difference, difference - margin, difference + margin, nil
}
