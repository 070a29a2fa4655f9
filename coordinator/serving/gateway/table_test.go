package gateway

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func tableRequest(rows string) string {
	columns := map[string]any{"student": "who", "item": "task", "skill": "topic", "correct": "ok", "time": "at"}
	return string(must(json.Marshal(wire.TableRequest{CSV: "who,task,topic,ok,at\n" + rows, Columns: columns})))
}

func TestScoreTable_PredictsLikeInvocations(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	o.use(newRealReplica(t, carryingShape(), current))
	for name, times := range map[string][2]string{
		"dates":         {"2026-01-01 10:00:00", "2026-02-01 10:00:00"},
		"numbers":       {"1000", "2000"},
		"large numbers": {"100000000000", "400000000000"},
	} {
		t.Run(name, func(t *testing.T) {
			early, late := times[0], times[1]
			_, text, _ := o.send(tablePath, tableRequest("bo,q2,1,0,"+late+"\nal,q1,2,1,"+early+"\nbo,q1,2,1,"+early+"\nbo,q1,2,1,"+early))
			got := decodeAs[wire.TableReply](text)
			if want := []string{"bo", "al"}; !slices.Equal(got.Students, want) {
				t.Fatalf("response = %s, want the students %q", text, want)
			}
			rows := "student,item,skill,correct,time\nbo,q1,2,1," + early + "\nbo,q2,1,0," + late + "\nal,q1,2,1," + early
			_, plain, _ := o.send("/invocations", rows, "Content-Type", "text/csv")
			type result struct {
				Predictions [][]float64
				Warnings    []string
			}
			if diff := cmp.Diff(decodeAs[result](plain), decodeAs[result](text)); diff != "" {
				t.Errorf("the response differs from that of /invocations (-want +got):\n%s", diff)
			}
		})
	}
}

func TestScoreTable_PassesOnItsParameters(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	o.use(newRealReplica(t, carryingShape(), current))
	type result struct{ Predictions [][]float64 }
	for _, params := range []string{`null`, `{}`, `{"skills": ["2"], "at": "2026-03-01"}`} {
		fields := `{"params": ` + params + `, `
		_, plain, _ := o.send("/invocations", fields+`"instances": [{"skills": ["1"], "correct": [true], "items": ["q1"],
			"times": ["2026-01-01T10:00:00Z"]}]}`)
		_, text, _ := o.send(tablePath, fields+strings.TrimPrefix(tableRequest("al,q1,1,1,2026-01-01 10:00:00"), "{"))
		got := decodeAs[result](text).Predictions
		if len(got) != 1 {
			t.Fatalf("params %s: response = %s, want one prediction", params, text)
		}
		if diff := cmp.Diff(decodeAs[result](plain).Predictions, got); diff != "" {
			t.Errorf("params %s: the predictions differ from those of /invocations (-want +got):\n%s", params, diff)
		}
	}
}

func TestScoreTable_ReportsErrors(t *testing.T) {
	o := newFakeCluster(t, t.TempDir())
	o.use(newRealReplica(t, carryingShape(), current))
	longList := "[" + strings.Repeat("0,", 1_100_000) + "0]"
	for _, c := range []struct {
		name, query, body string
		status            int
		want              string
	}{
		{"no answers", "", tableRequest("al,q1,,1,1"), http.StatusOK, `{"students":[],"predictions":[]}`},
		{"unknown field", "", `{"table": ""}`, http.StatusBadRequest, "table"},
		{"long columns", "", `{"columns": {"missing": ` + longList + `}}`, http.StatusBadRequest, "send the table itself"},
		{"long parameters", "", `{"params": {"skills": ` + longList + `}}`, http.StatusBadRequest, "1000000"},
		{"invalid outcome", "", tableRequest("al,q1,1,maybe,1"), http.StatusBadRequest, "maybe"},
		{"error of the replica", "", tableRequest("al,q1,latin,1,1"), http.StatusBadRequest, "latin"},
		{"unknown version", "?model=m@7", tableRequest("al,q1,1,1,1"), http.StatusNotFound, "m@7"},
	} {
		t.Run(c.name, func(t *testing.T) {
			status, text, _ := o.send(tablePath+c.query, c.body)
			if status != c.status || !strings.Contains(text, c.want) {
				t.Errorf("response = %d %s, want %d with %q", status, text, c.status, c.want)
			}
		})
	}
}

func TestDecodeTableRequest_DoesNotDecodeLongLists(t *testing.T) {
	list := "[" + strings.Repeat(`"a",`, 300_000) + "0]"
	for name, body := range map[string]string{
		"columns":          `{"columns": {"missing": ` + list + `}}`,
		"repeated columns": `{"columns": {"missing": ` + list + `}, "columns": {}}`,
	} {
		q, _ := decodeTableRequest([]byte(body)) // TestScoreTable_ReportsErrors checks the errors
		if len(q.Columns) > 0 {
			t.Errorf("%s: the long list was decoded", name)
		}
	}
}
