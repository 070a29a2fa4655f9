package bench

import (
	"strings"
	"testing"

	"cohort/bench/sizing"
	"cohort/cli/session"
)

func TestPrintSizing_NamesRepeatAndConditionsOfEachRun(t *testing.T) {
	one := sizing.Size{Workers: 1}
	r := &sizing.Report{
		Runs: []sizing.Run{
			{Size: one, MS: 30_000},
			{Size: sizing.Size{Workers: 2}, MS: 9_000, Unchecked: "it was short"},
		},
		Repeat:         &sizing.Run{Size: one, MS: 45_000, Disturbances: []string{"other work"}},
		EqualWeights:   true,
		Recommendation: &sizing.Recommendation{},
	}
	var out strings.Builder
	p := &program{&session.Session{Out: &session.Sink{W: &out}, Quiet: true}}
	if err := p.printSizing(r); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"The run on 2 workers could not be checked for other load, because it was short.",
		"A second run on 1 worker took 45.0s.",
		"The second run was disturbed: other work.",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, &out)
		}
	}
}
