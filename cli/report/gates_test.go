package report

import (
	"strings"
	"testing"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestPrintGates_NamesKeyOfFailedFirstAnswersGate(t *testing.T) {
	t.Parallel()
	for _, fails := range []bool{true, false} {
		var out strings.Builder
		p := &session.Session{Out: &session.Sink{W: &out}}
		e := &wire.Evaluation{Of: wire.Measures{AUC: 0.8}, Gates: []wire.GateResult{{Name: "first_answers", Pass: !fails}}}
		if err := printGates(p, e); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "gates.auc"); got != fails {
			t.Errorf("advice = %v, want %v:\n%s", got, fails, &out)
		}
	}
}
