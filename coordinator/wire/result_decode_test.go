package wire

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDecodeResult_KeepsTheFieldsThatFit(t *testing.T) {
	onlyEpochs := JobResult{Epochs: 4}
	for _, c := range []struct {
		name, text string
		want       JobResult
	}{
		{"no result", ``, JobResult{}},
		{"not an object", `[1]`, JobResult{}},
		{"unknown field", `{"epochs":4,"colour":"red"}`, onlyEpochs},
		{"name in another case", `{"epochs":4,"Version":3}`, onlyEpochs},
		{"null", `{"epochs":4,"test":null}`, onlyEpochs},
		{"text for an object", `{"epochs":4,"test":"passed"}`, onlyEpochs},
		{"text for a flag", `{"epochs":4,"promoted":"yes"}`, onlyEpochs},
		{"numbers for texts", `{"epochs":4,"warnings":[1,2]}`, onlyEpochs},
		{"nested field of another type", `{"epochs":4,"test":{"auc":"high"}}`, onlyEpochs},
		{
			"summary and details", `{"promoted":false,"dataset":{"events":7,"unknown":1}}`,
			JobResult{ResultSummary: ResultSummary{Promoted: new(false)}, Dataset: &DatasetResult{ImportResult: ImportResult{Events: 7}}},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, DecodeResult(json.RawMessage(c.text))); diff != "" {
				t.Errorf("result differs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestRawResult_SummaryEqualsThatOfDecode(t *testing.T) {
	raw := RawResult{"version": []byte(`3`), "why": []byte(`7`), "test": []byte(`{"auc":0.7}`), "epochs": []byte(`4`)}
	want := ResultSummary{Version: 3, Test: &Measures{AUC: 0.7}}
	for name, got := range map[string]ResultSummary{"Summary": raw.Summary(), "Decode": raw.Decode().ResultSummary} {
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s differs (-want +got):\n%s", name, diff)
		}
	}
}

func TestJobView_SendsItsResultUnchanged(t *testing.T) {
	const want = `{"colour":"red","dataset":{"events":7,"read":0},"epochs":0,"test":"passed"}`
	var job JobView
	if err := json.Unmarshal([]byte(`{"result":`+want+`}`), &job); err != nil {
		t.Fatal(err)
	}
	got, err := json.Marshal(job.Result)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("result = %s, want %s", got, want)
	}
}
