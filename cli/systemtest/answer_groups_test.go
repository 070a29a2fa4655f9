package systemtest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/quality"
)

const groupTables = `
Prediction quality by group of answers (a dash means too few answers, or that all have the same outcome)

EARLIER ANSWERS     ANSWERS  AUC     CALIBRATION ERROR
1-2                 12       -       -
more                12,345   0.7512  0.0210

QUESTION            ANSWERS  AUC     CALIBRATION ERROR
seen before         580      -       0.0563
`

// answerGroups returns the answer groups of a log without timestamps.
func answerGroups() *wire.AnswerGroups {
	return &wire.AnswerGroups{
		EarlierAnswers: []wire.GroupMeasures{
			{Name: "1-2", Answers: 12},
			{Name: "more", Answers: 12345, Candidate: wire.PartMeasures{AUC: new(0.7512), Calibration: new(0.021)}},
		},
		Question: []wire.GroupMeasures{{Name: "seen before", Answers: 580, Candidate: wire.PartMeasures{Calibration: new(0.0563)}}},
	}
}

func TestModelShow_PrintsMetricsByAnswerGroup(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	s.answers["GET /v1/models/rasch/versions/2/evaluation"] = []any{wire.EvaluationReport{EvaluationCurves: wire.EvaluationCurves{Groups: answerGroups()}}}
	_, url := s.start(t)
	if o := cohort(t, "", nil, "model", "show", "rasch", "--addr", url); !strings.HasSuffix(o.out, groupTables) || o.code != 0 {
		t.Errorf("%d %s\n%s", o.code, o.err, o.out)
	}
}

func TestJobReport_PrintsMetricsByAnswerGroup(t *testing.T) {
	t.Parallel()
	checks := marshal(t, quality.Report{Version: 1, Name: "weekly", OK: true})
	found := marshal(t, wire.EvaluationReport{EvaluationCurves: wire.EvaluationCurves{Groups: answerGroups()}})
	job := wire.JobView{Job: wire.Job{ID: "weekly-1"}, Stages: []wire.StageView{
		{Stage: wire.Stage{Name: "validate", Kind: stagekind.Validate, Outputs: map[string]string{"report": hashed(checks)}}},
		{Stage: wire.Stage{Name: "evaluate", Kind: stagekind.Evaluate, Outputs: map[string]string{"report": hashed(found)}}},
	}}
	answers := map[string][]any{
		"GET /v1/jobs/weekly-1": {job}, "GET /v1/blobs/" + hashed(checks): {checks}, "GET /v1/blobs/" + hashed(found): {found},
	}
	_, url := newFake(t, answers)
	if o := cohort(t, "", nil, "job", "report", "weekly-1", "--addr", url); !strings.HasPrefix(o.out, "weekly, validated") || !strings.HasSuffix(o.out, groupTables) {
		t.Errorf("%+v", o)
	}
	var got struct {
		OK     bool               `json:"ok"`
		Groups *wire.AnswerGroups `json:"groups"`
	}
	o := cohort(t, "", nil, "job", "report", "weekly-1", "-o", "json", "--addr", url)
	if err := json.Unmarshal([]byte(o.out), &got); err != nil || !got.OK {
		t.Errorf("%+v, %v", o, err)
	}
	if d := cmp.Diff(answerGroups(), got.Groups); d != "" {
		t.Error(d)
	}
	delete(answers, "GET /v1/blobs/"+hashed(found))
	_, url = newFake(t, answers)
	if o := cohort(t, "", nil, "job", "report", "weekly-1", "--addr", url); o.code != 0 || strings.Contains(o.out, "EARLIER") {
		t.Errorf("the evaluation's report is gone: %+v", o)
	}
}
