package systemtest

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestModelLive_PrintsMetricsOnLiveAnswers(t *testing.T) {
	t.Parallel()
	measures := wire.LiveMeasures{Answers: 4828, Right: 3592, PartMeasures: wire.PartMeasures{AUC: new(0.819), Calibration: new(0.0234)}}
	few := wire.LiveMeasures{Answers: 9, Right: 8}
	served := wire.LiveReport{
		Model: wire.ServedModel{Name: "rasch", Version: 2}, ReportedAUC: 0.8056, LiveMeasures: measures, Groups: answerGroups(),
		Mastered: &wire.LivePromise{Promised: 0.85, Answers: 2900, Right: 2734},
		Days:     []wire.LiveDay{{Day: "2026-12-19", Version: 2, LiveMeasures: measures}, {Day: "2026-12-20", Version: 2, LiveMeasures: few}},
	}
	_, url := newFake(t, map[string][]any{"GET /v1/models/rasch/live": {served, wire.LiveReport{}}})
	want := `DAY         VERSION  ANSWERS  RIGHT   AUC     CALIBRATION ERROR
2026-12-19  2        4,828    74.4 %  0.8190  0.0234
2026-12-20  2        9        88.9 %  -       -

rasch@2: AUC 0.8190 in 4,828 answers; 0.8056 on the test set when it was evaluated
Students who had mastered a skill got 94.3 % of 2,900 answers on it right; 85 % are promised
` + groupTables
	if o := cohort(t, "", nil, "model", "live", "rasch", "--addr", url); o.out != want || o.code != 0 {
		t.Errorf("%d %s\n%s", o.code, o.err, o.out)
	}
	if o := cohort(t, "", nil, "model", "live", "rasch", "--days", "1", "--addr", url); !strings.HasPrefix(o.out, "There are no answers for these days yet") || o.code != 0 {
		t.Errorf("%d %s\n%s", o.code, o.err, o.out)
	}
}
