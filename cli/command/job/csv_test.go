package job

import (
	"strings"
	"testing"

	"cohort/cli/session"
)

func TestPrintCSV_EscapesFormulas(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	p := &program{&session.Session{Out: &session.Sink{W: &out}}}
	const want = "note,test_auc_diff\n'=SUM(1),-0.25\n"
	if err := p.printCSV([][]string{{"note", "test_auc_diff"}, {"=SUM(1)", "-0.25"}}); err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", out.String(), err, want)
	}
}
