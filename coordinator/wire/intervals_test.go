package wire_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// gatesOfGuessingModel returns the results of the gates auc, first_answers and improvement.
func gatesOfGuessingModel(students int) []wire.GateResult {
	first := wire.Segment{
		Name: wire.FirstAnswers, Students: students, AUCLow: 0.4, AUCHigh: 0.64, GateLow: 0.49, GateHigh: 0.55,
		SkillMean: &wire.MeanComparison{GainLow: -0.1, GainHigh: 0.1},
	}
	e := wire.Evaluation{Of: wire.Measures{AUC: 0.8}, Students: students, Gain: 0.1, Segments: []wire.Segment{first}}
	return wire.CheckGates(jobfile.GatesSpec{AUC: 0.7, Improvement: 0.01}, e)
}

func TestCheckGates_FirstAnswersVerdictIgnoresThePrintedInterval(t *testing.T) {
	t.Parallel()
	gate := gatesOfGuessingModel(40)[1]
	if gate.Pass {
		t.Errorf("got %+v, want a failed gate", gate)
	}
	if want := "0.4000 to 0.6400"; !strings.Contains(gate.Text, want) {
		t.Errorf("text = %q, want it to contain %q", gate.Text, want)
	}
}

func TestCheckGates_PrintsNoIntervalBelowTenStudents(t *testing.T) {
	t.Parallel()
	for students, want := range map[int]bool{0: true, 9: false, 10: true} {
		for _, gate := range gatesOfGuessingModel(students)[1:] {
			if got := strings.Contains(gate.Text, "95 %"); got != want {
				t.Errorf("%d students: %q has an interval = %t, want %t", students, gate.Text, got, want)
			}
		}
	}
}
