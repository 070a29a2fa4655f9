package evaluate

import (
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
)

// measureFirstAnswers measures both models on only each student's first answer to each question, and appends the result
// to e.Segments. It appends nothing if no test student repeats a question.
func (c *comparison) measureFirstAnswers(answers *lake.PackedAnswers, e *wire.Evaluation) {
	if answers == nil {
		return
	}
	in, again := c.ofFirstAnswers(answers)
	if c.a.Stage.CodeVersion() >= groups {
		c.questions = c.groupByQuestion(answers, in)
	}
	if !again {
		return
	}
	s := c.measureSegment(wire.FirstAnswers, in, "each question was answered before")
	if s.Note == "" {
		rights := 0
		for k, is := range in {
			if is {
				rights += int(c.paired.Right[k])
			}
		}
		s.AUCLow, s.AUCHigh = metric.AUCBounds(s.Candidate.AUC, rights, int(s.Candidate.Answers)-rights)
		if c.a.Stage.CodeVersion() >= groups {
			s.SkillMean = c.compareWithMean(in)
		}
	}
	e.Segments = append(e.Segments, s)
}

// compareWithMean compares the candidate with the per-skill mean on the answers k for which in[k] is true. It returns
// nil if the bootstrap fails, for example because there are too few such answers.
func (c *comparison) compareWithMean(in []bool) *wire.MeanComparison {
	answers := make([]int32, 0, len(in))
	for k, is := range in {
		if is {
			answers = append(answers, int32(k))
		}
	}
	p := c.paired
	p.Baseline = c.skillMean
	p = p.Part(answers)
	gain, err := p.Bootstrap(c.s.Train.Seed, resamples)
	if err != nil {
		c.env.Logger.Warn("first answers are not compared with the mean of each skill", "reason", err)
		return nil
	}
	m := &wire.MeanComparison{Gain: gain.Gain, GainLow: gain.Low, GainHigh: gain.High}
	m.AUC, _ = metric.AUC(p.Baseline, p.Right) // cannot fail, because the bootstrap succeeded
	return m
}

// ofFirstAnswers returns a flag for each predicted answer, which is true if the student had not answered that question
// before. The second result reports whether any question was repeated.
func (c *comparison) ofFirstAnswers(answers *lake.PackedAnswers) (in []bool, again bool) {
	in = make([]bool, 0, len(c.places))
	var h dataplane.Answered
	var first []bool // for the current student, by position
	for k, q := range c.test.All() {
		if k == 0 || c.test.Student(k) != c.test.Student(k-1) {
			first = nil
			if answers.Students.ReadStudent(c.test.Student(k), &h) {
				first = firstOnItems(&h, answers.Items)
			}
		}
		for _, at := range c.places[len(in):][:q.Answers()] {
			isFirst := int(at.Position) >= len(first) || first[at.Position]
			in = append(in, isFirst)
			again = again || !isFirst
		}
	}
	return in, again
}

// firstOnItems reports, for each of a student's answers, whether it is the student's first answer to its item. An
// answer without an item always counts as first.
func firstOnItems(a *dataplane.Answered, items []string) (first []bool) {
	seen := map[int32]bool{}
	for k, item := range a.Item {
		if a.Again != nil && a.Again[k] == 1 {
			continue // an additional skill of the previous answer
		}
		first = append(first, !seen[item])
		seen[item] = items[item] != ""
	}
	return first
}
