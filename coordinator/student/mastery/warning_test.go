package mastery

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestWarning_ReportsRequiredStreakAndSuggestsLowerTarget(t *testing.T) {
	t.Parallel()
	for want, lower := range map[string]*float64{
		"lower mastered.right to 0.83,": new(0.83),
		"no lower target fits":          new(0.0),
		"; lower mastered.right":        nil,
	} {
		got := Warning(&wire.MasteryResult{
			MasteryPromise: wire.MasteryPromise{Right: 0.9},
			Support:        wire.MasterySupport{Students: 200, Best: 0.86, LowerTarget: lower},
		})
		for _, part := range []string{"no skill will be reported as mastered", "a run of 22 correct answers", want} {
			if !strings.Contains(got, part) {
				t.Errorf("got %q, want %q in it", got, part)
			}
		}
	}
}

func TestWarning_SuggestsMoreStudentsOnlyIfSampleIsNotFull(t *testing.T) {
	t.Parallel()
	unmet := wire.MasteryPromise{Right: 0.9}
	fitted := wire.MasteryPromise{Right: 0.9, From: []float64{0, .9, .9, .9}}
	for name, result := range map[string]wire.MasteryResult{
		"few students keep practising": {MasteryPromise: unmet},
		"too few students to confirm":  {MasteryPromise: unmet, Support: wire.MasterySupport{Best: 0.91}},
		"the test set falls short":     {MasteryPromise: fitted, Answers: 100, Correct: 80},
	} {
		for _, c := range []struct {
			students     int64
			capped, want bool
		}{
			{students: 120, want: true},
			{students: 120, capped: true},
			{students: SampleStudents}, // a result of the previous release
		} {
			result.Support.Students = c.students
			result.Support.Capped = c.capped
			got := Warning(&result)
			if got == "" || strings.Contains(got, "more students") != c.want {
				t.Errorf("%s, %+v: got %q", name, c, got)
			}
		}
	}
}
