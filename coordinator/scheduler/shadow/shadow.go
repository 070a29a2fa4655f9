// Package shadow compares a new model version (the candidate) with the previous version (the baseline) on the same live
// traffic. Absolute thresholds would not work: with unusual students every version scores badly, on a busy worker every
// version is slow, and a rollback would not help.
package shadow

import (
	"fmt"
	"math"

	"cohort/coordinator/wire"
)

const (
	// MaxAnswers is the number of answers after which a comparison is complete. It bounds the extra load on the replicas.
	MaxAnswers = 50_000
	// maxStudentAnswers keeps a few busy students from using up MaxAnswers.
	maxStudentAnswers = 200
	minStudents       = 20
	// falseAlarms is the probability that an equally good version is ever reported as significantly worse, regardless
	// of how often the comparison is checked.
	falseAlarms = 0.01
	// typicalStudents is the number of students near which the test is most sensitive.
	typicalStudents = 50
	// minAUCLoss is the smallest drop in AUC that counts as worse. AUC is measured only with at least minOutcomes
	// correct answers and minOutcomes incorrect answers.
	minAUCLoss  = 0.015
	minOutcomes = 300
)

// Answer is a student's answer, with the P(correct) that each version predicted for it.
type Answer struct {
	Correct             bool
	Candidate, Baseline float64
}

// Comparison accumulates answers. The zero value is empty. It is not safe for concurrent use.
type Comparison struct {
	students            map[uint64]student
	answers, correct    int64
	candidate, baseline predictions
}

// student holds the totals for one student.
type student struct {
	answers int
	excess  float64 // the candidate's log loss minus the baseline's
}

// predictions holds the totals for one version.
type predictions struct {
	counts     wire.AnswerCounts
	p, logLoss float64
}

// add records the P(correct) that the version predicted for an answer, and returns that answer's log loss.
func (s *predictions) add(p float64, correct bool) (logLoss float64) {
	const floor = 1e-4 // limits the log loss of one answer, so that a single answer cannot decide the comparison
	s.counts.Count(p, correct)
	s.p += p
	if !correct {
		p = 1 - p
	}
	logLoss = -math.Log(max(p, floor))
	s.logLoss += logLoss
	return logLoss
}

// Wants reports whether further answers of a student would be counted. id is any number that identifies the student.
func (c *Comparison) Wants(id uint64) bool {
	return c.answers < MaxAnswers && c.students[id].answers < maxStudentAnswers
}

// Add counts a student's answer, unless Wants returns false for the student.
func (c *Comparison) Add(id uint64, a Answer) {
	if !c.Wants(id) {
		return
	}
	if c.students == nil {
		c.students = map[uint64]student{}
	}
	s := c.students[id]
	s.answers++
	candidateLoss := c.candidate.add(a.Candidate, a.Correct)
	baselineLoss := c.baseline.add(a.Baseline, a.Correct)
	s.excess += candidateLoss - baselineLoss
	c.students[id] = s
	c.answers++
	if a.Correct {
		c.correct++
	}
}

// Result returns the comparison so far, or nil if it has no answers.
func (c *Comparison) Result() *wire.LiveComparison {
	if c.answers == 0 {
		return nil
	}
	return &wire.LiveComparison{
		Students:    len(c.students),
		Answers:     c.answers,
		Candidate:   c.measure(&c.candidate),
		Baseline:    c.measure(&c.baseline),
		Significant: c.isSignificant(),
	}
}

// measure returns the metrics of one version. AUC is left at 0 while either outcome has too few answers.
func (c *Comparison) measure(s *predictions) wire.LiveQuality {
	n := float64(c.answers)
	q := wire.LiveQuality{LogLoss: s.logLoss / n, Bias: (s.p - float64(c.correct)) / n}
	if min(c.correct, c.answers-c.correct) >= minOutcomes {
		q.AUC, _ = s.counts.AUC()
	}
	return q
}

// isSignificant reports whether the candidate's log loss is significantly higher than the baseline's. The variance is
// clustered by student. The threshold is the normal mixture bound of Robbins (1970, Statistical Methods Related to the
// Law of the Iterated Logarithm), which remains valid when the test is repeated as the sample grows.
func (c *Comparison) isSignificant() bool {
	students := float64(len(c.students))
	excess := c.candidate.logLoss - c.baseline.logLoss
	if students < minStudents || excess <= 0 {
		return false
	}

	// A student's residual is the student's excess loss, minus the average excess for that many answers.
	variance := 0.0
	for _, s := range c.students {
		residual := s.excess - excess*float64(s.answers)/float64(c.answers)
		variance += residual * residual * students / (students - 1)
	}
	// Robbins's bound on the squared z-score, which is excess²/variance.
	bound := (1 + typicalStudents/students) * math.Log((1+students/typicalStudents)/(falseAlarms*falseAlarms))
	return excess*excess > bound*variance
}

// Worse describes how the candidate is worse than the baseline, or returns "" if it is not. maxBias is the deployment's
// calibration threshold, and 0 disables the check.
//
// A significant difference in log loss is not enough. Two equally good models differ a little on any particular group
// of students, and enough answers make that difference significant. The candidate must also have a lower AUC or a much
// larger bias.
func Worse(c *wire.LiveComparison, maxBias float64) string {
	if c == nil || !c.Significant || maxBias == 0 {
		return ""
	}
	text := fmt.Sprintf("on the same %d answers of %d students, its log loss is %.3f against %.3f for version %d",
		c.Answers, c.Students, c.Candidate.LogLoss, c.Baseline.LogLoss, c.Version)
	bias := math.Abs(c.Candidate.Bias)
	baselineBias := math.Abs(c.Baseline.Bias)
	switch {
	// The bias must exceed the threshold, and must also be clearly larger than the baseline's bias.
	case bias > maxBias && bias-baselineBias > maxBias/2:
		return fmt.Sprintf("%s, and its mean prediction is off by %.2f against %.2f (the calibration limit is %g)",
			text, bias, baselineBias, maxBias)
	case c.Baseline.AUC-c.Candidate.AUC >= minAUCLoss:
		return fmt.Sprintf("%s, and its AUC is %.3f against %.3f", text, c.Candidate.AUC, c.Baseline.AUC)
	}
	return ""
}
