package alert_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// expectText checks that the only open incident's text contains all parts.
func (w *world) expectText(parts ...string) {
	w.t.Helper()
	text := w.s.Read().OpenAlerts(nil)[0].Text
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.t.Errorf("got the text %q, want it to contain %q", text, part)
		}
	}
}

func TestWrongKey_SummarizesTheItemsOfAModel(t *testing.T) {
	t.Parallel()
	w := newWorld(t, jobfile.AlertRule{Name: "keys", When: jobfile.WhenWrongKey, Group: []string{"model"}})
	w.more.deployments = []*wire.Deployment{{Model: "algebra"}}
	w.facts.WrongKeys = map[string][]string{"algebra": {"q7"}}
	w.look()
	w.expectText("item q7 of model algebra", "#/items?model=algebra", "cohort model resolve algebra q7 --wrong-key", "cohort model resolve algebra q7 --sound")
	w.expectText("first answer")

	w.facts.WrongKeys["algebra"] = []string{"q$(7)"}
	w.after(time.Minute)
	w.expectText("item q$(7) of model algebra", "cohort model resolve algebra ITEM --sound")

	w.facts.WrongKeys["algebra"] = strings.Fields("q7 q6 q5 q4 q3 q2 q1")
	w.after(time.Minute)
	w.expect("keys map[model:algebra] 7")
	w.expectText("7 items of model algebra", "q1, q2, q3, q4, q5 and 2 more.", "cohort model resolve algebra ITEM --wrong-key")

	w.facts.WrongKeys["algebra"] = strings.Fields("q1 q2 q3 q4 q5 q6 q7")
	if changed := w.after(time.Minute); changed != 0 {
		t.Errorf("got %d changes after the items changed their order, want none", changed)
	}
}

func TestWrongKey_SummarizesEachModelOfAnUngroupedRule(t *testing.T) {
	t.Parallel()
	w := newWorld(t, jobfile.AlertRule{Name: "keys", When: jobfile.WhenWrongKey})
	w.more.deployments = []*wire.Deployment{{Model: "algebra"}, {Model: "biology"}}
	w.facts.WrongKeys = map[string][]string{"algebra": {"q2", "q1"}, "biology": {"cell"}}
	w.look()
	w.expect("keys map[] 3")
	w.expectText("2 items of model algebra", "q1, q2; item cell of model biology")
}
