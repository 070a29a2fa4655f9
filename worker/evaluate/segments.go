package evaluate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/team"
)

const (
	newAnswers = 10   // a student's first newAnswers answers belong to the segment "new students"
	rareShare  = 0.05 // the rare skills together have at most this fraction of the test answers
)

// addMetrics adds the parts that measure both models, overall and by segment. They fill e and candidate.
func (c *comparison) addMetrics(p *team.Plan, e *wire.Evaluation, candidate *metric.Binary) {
	var baseline metric.Binary
	var newStudents, rareSkills wire.Segment
	team.AddPart(p, costOfMetrics, candidate, func() (metric.Binary, error) {
		return measureLogits("test", c.paired.Candidate, c.paired.Right)
	})
	team.AddPart(p, costOfMetrics, &baseline, func() (metric.Binary, error) {
		return measureLogits("cannot compute the baseline's test metrics", c.paired.Baseline, c.paired.Right)
	})
	team.AddPart(p, costOfMetrics, &newStudents, func() (wire.Segment, error) {
		return c.measureSegment("new students", c.ofNewStudents(), fmt.Sprintf("no answer is among a student's first %d", newAnswers)), nil
	})
	team.AddPart(p, costOfMetrics, &rareSkills, func() (wire.Segment, error) {
		return c.measureSegment("rare skills", c.ofRareSkills(), fmt.Sprintf("no skill has less than %g %% of the test answers", 100*rareShare)), nil
	})
	p.Then(func() error {
		e.Of = wire.Measures(*candidate)
		e.Against = wire.Measures(baseline)
		e.Segments = append(e.Segments, newStudents, rareSkills)
		return nil
	})
}

// measureSegment measures both models on the answers k for which in[k] is true. If that is not possible, the segment's
// note says why. emptyNote is the note for a segment without answers.
func (c *comparison) measureSegment(name string, in []bool, emptyNote string) wire.Segment {
	s := wire.Segment{Name: name}
	candidate, err := metric.Part(c.paired.Candidate, c.paired.Right, in)
	if err == nil {
		var baseline metric.Binary
		if baseline, err = metric.Part(c.paired.Baseline, c.paired.Right, in); err == nil {
			s.Candidate = wire.Measures(candidate)
			s.Baseline = wire.Measures(baseline)
			return s
		}
	}
	s.Note = err.Error()
	if errors.Is(err, metric.ErrEmpty) {
		s.Note = emptyNote
	}
	return s
}

// ofNewStudents returns, for each predicted answer, whether it is among the student's first few (see newAnswers).
func (c *comparison) ofNewStudents() []bool {
	in := make([]bool, len(c.positions))
	for k, position := range c.positions {
		in[k] = position < newAnswers
	}
	return in
}

// ofRareSkills marks the answers on rare skills. It takes skills in ascending order of their number of training
// answers, and stops before their combined fraction of the test answers exceeds rareShare.
func (c *comparison) ofRareSkills() []bool {
	skills := len(c.data.Skills)
	trained := c.countAnswers(sequence.Train)
	tested := c.countAnswers(sequence.Test)
	order := make([]int, skills)
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(trained[a], trained[b]), cmp.Compare(a, b)) })
	rare := make([]bool, skills)
	sum := int64(0)
	for _, k := range order {
		sum += tested[k]
		if float64(sum) > rareShare*float64(len(c.positions)) {
			break
		}
		rare[k] = true
	}
	in := make([]bool, 0, len(c.positions))
	for _, skill := range c.askedSkills() {
		in = append(in, rare[skill])
	}
	return in
}

// askedSkills returns the skill of each predicted answer, as an index of c.data.Skills.
func (c *comparison) askedSkills() []int32 {
	asked := make([]int32, 0, len(c.paired.Right))
	for _, q := range c.test.All() {
		asked = sequence.AppendPredicted(asked, q, q.Ask)
	}
	for k := range asked {
		asked[k] %= int32(len(c.data.Skills))
	}
	return asked
}

// countAnswers returns the number of predicted answers of each skill in a part of the data.
func (c *comparison) countAnswers(part sequence.Part) []int64 {
	n := make([]int64, len(c.data.Skills))
	for _, q := range c.data.Parts[part].All() {
		for t, ask := range q.Ask {
			if q.Right[t] != kernels.Unasked {
				n[int(ask)%len(n)]++
			}
		}
	}
	return n
}
