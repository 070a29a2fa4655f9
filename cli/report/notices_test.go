package report

import (
	"strings"
	"testing"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func TestPrintJobOutcome_PrintsEachNoticeOnceAndDecidesNone(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	p := &session.Session{Out: &session.Sink{W: &out}}
	job := wire.JobView{
		Result: wire.RawResult{"mastered": []byte(`{"right":0.85}`), "dataset": []byte(`{"warnings":["stored"]}`)},
		Notices: []wire.Notice{
			{Code: "future", Text: "new"},
			{Code: wire.NoticeMastery, Text: "no promise"},
			{Code: wire.NoticeLeftOut, Text: "left out: 1 row"},
			{Code: wire.NoticeData, Text: "guest"},
		},
	}
	if err := PrintJobOutcome(t.Context(), p, nil, job); err != nil {
		t.Fatal(err)
	}
	const want = "\nleft out: 1 row\nwarning: guest\nwarning: no promise\nwarning: new\n"
	if got := out.String(); got != want {
		t.Errorf("output = %q, want %q", got, want)
	}
}
