package report

import (
	"encoding/json"
	"strings"
	"testing"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestMasteryTarget_IsDescribedInWords(t *testing.T) {
	t.Parallel()
	for want, from := range map[string][]float64{
		"85 of 100 next answers are right":                        {0.9, 0.85, 0, 0},
		"85 of 100 next answers are right, said from answer 6 on": {0, 0, 0.9, 0},
		"no verdicts: the training data does not show that 85 of 100 next answers are right; " +
			`only a run of 15 correct answers gives the status "learned"`: {0, 0, 0, 0},
	} {
		if got := DescribePromise(&wire.MasteryPromise{Right: 0.85, From: from}); got != want {
			t.Errorf("%v: %q, want %q", from, got, want)
		}
	}
}

func TestPrintJobOutcome_WarnsAboutMasteryTarget(t *testing.T) {
	t.Parallel()
	for mastered, warns := range map[string]bool{
		`{"right":0.85,"from":[0,0,0,0]}`: true,
		`{"right":0.85,"from":[0,0.8,0,0],"test_students":30,"test_answers":300,"test_correct":240}`: true,
		`{"right":0.85,"from":[0,0.8,0,0],"test_students":30,"test_answers":300,"test_correct":270}`: false,
	} {
		var out strings.Builder
		p := &session.Session{Out: &session.Sink{W: &out}}
		job := wire.JobView{Result: map[string]json.RawMessage{"mastered": json.RawMessage(mastered)}}
		if err := PrintJobOutcome(t.Context(), p, nil, job); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(out.String(), "warning: "); got != warns || out.Len() == 0 {
			t.Errorf("%s: got %q, want a warning: %t", mastered, out.String(), warns)
		}
	}
}
