package mastery

import (
	"fmt"
	"strings"

	"cohort/coordinator/wire"
)

// Warning explains why a model has no mastery threshold, or why its thresholds cannot be relied on. It returns "" if
// there is no such problem.
func Warning(m *wire.MasteryResult) string {
	switch {
	case !m.HasThreshold():
		return fmt.Sprintf("no skill will be reported as mastered, and %s: %s; %s",
			DescribeLongRun(m.Right), explainNoThreshold(m), adviseOnNoThreshold(m))
	case float64(m.Correct) >= m.Right*float64(m.Answers): // the test set has reached the target
		return ""
	case isCapped(m.Support):
		return "the test set did not reach mastered.right; check the accuracy on mastered skills in production before you rely on the promise"
	default:
		return "the test set did not reach mastered.right; train on more students before you rely on the promise"
	}
}

// DescribeLongRun says how a student earns the status "learned" if no threshold fits the target.
func DescribeLongRun(target float64) string {
	return fmt.Sprintf("only a run of %d correct answers gives the status %q", LongRun(target), wire.StatusLearned)
}

// isCapped reports whether the sample had reached its size limit. Results stored below feature level 23 do not set Capped.
func isCapped(s wire.MasterySupport) bool { return s.Capped || s.Students >= SampleStudents }

// explainNoThreshold explains why no mastery threshold was fitted.
func explainNoThreshold(m *wire.MasteryResult) string {
	sample := fmt.Sprintf("the %d students in the training and validation split", m.Support.Students)
	if isCapped(m.Support) {
		sample = fmt.Sprintf("the %d students sampled from the training and validation split", m.Support.Students)
	}
	target := 100 * m.Right
	best := 100 * m.Support.Best
	switch {
	case m.Support.Students == 0: // the result is from an earlier release
		return fmt.Sprintf("the validation students do not show that %.4g %% of the next answers are correct", target)
	case best == 0:
		return fmt.Sprintf("of %s, fewer than %d kept practising a skill after doing well on it", sample, MinStudents)
	case best >= target:
		return fmt.Sprintf("%s reach %.1f %%, but are too few to confirm %.4g %%", sample, best, target)
	default:
		return fmt.Sprintf("with the best threshold, %.1f %% of the next answers were correct, and mastered.right asks for %.4g %%", best, target)
	}
}

// adviseOnNoThreshold says what the user can do to get a mastery threshold.
func adviseOnNoThreshold(m *wire.MasteryResult) string {
	s := m.Support
	if s.Students == 0 { // the result is from an earlier release
		return "raise split.valid, or lower mastered.right"
	}
	var remedies []string
	switch {
	// Too few students had verdicts to measure any threshold.
	case s.Best == 0:
		remedies = append(remedies, "train on longer histories")
	case s.LowerTarget == nil: // the result has no search for a lower target
		remedies = append(remedies, "lower mastered.right")
	case *s.LowerTarget > 0:
		remedies = append(remedies, fmt.Sprintf("lower mastered.right to %g, which the data supports", *s.LowerTarget))
	default:
		remedies = append(remedies, "no lower target fits either, so remove mastered.right to use the default threshold")
	}
	// More students help if nothing could be measured, or if the target was reached but not confirmed.
	tooFewStudents := s.Best == 0 || s.Best >= m.Right
	if tooFewStudents && !isCapped(s) {
		remedies = append(remedies, "train on more students")
	}
	return strings.Join(remedies, ", or ")
}
