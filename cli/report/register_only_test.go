package report

import (
	"strings"
	"testing"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestPrintRegisteredVersion_NamesTheCommandOfARegisterOnlyJob(t *testing.T) {
	t.Parallel()
	const command = "cohort deploy start tutor@2"
	sameWeights := &wire.Evaluation{Candidate: "w", BaselineWeights: "w"}
	for name, promoted := range map[string]*bool{"refused": new(false), "no promote stage": nil} {
		var out strings.Builder
		summary := wire.ResultSummary{Model: "tutor", Version: 2, Promoted: promoted, Why: command}
		outcome := Result{JobResult: wire.JobResult{ResultSummary: summary, Evaluation: sameWeights}, RegisterOnly: true}
		printRegisteredVersion(&session.Session{Out: &session.Sink{W: &out}}, outcome, false)
		if !strings.Contains(out.String(), command) {
			t.Errorf("%s: got %q, want it to name %q", name, out.String(), command)
		}
	}
}
