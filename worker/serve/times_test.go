package serve_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/worker/serve"
)

type invocationsReply struct {
	Predictions [][]float64
	Warnings    []string
}

func invoke(t *testing.T, r *serve.Replica, query, kind, body string) (reply invocationsReply) {
	t.Helper()
	a := post(t, r, "/invocations"+query, kind, body)
	if err := json.Unmarshal([]byte(a.body), &reply); err != nil || a.status != http.StatusOK {
		t.Fatalf("got %+v and error %v, want status 200", a, err)
	}
	return reply
}

func invokeJSON(t *testing.T, r *serve.Replica, request map[string]any) invocationsReply {
	t.Helper()
	body, err := json.Marshal(request)
	noError(t, err)
	return invoke(t, r, "", "application/json", string(body))
}

// stepPredictions returns the predictions of /v1/step after a log. They are for the given time or, if that is zero, for
// right after the last answer.
func stepPredictions(t *testing.T, r *serve.Replica, log []wire.StepAttempt, at time.Time) invocationsReply {
	t.Helper()
	q := wire.StepRequest{Student: t.Name(), Attempts: log}
	if !at.IsZero() {
		q.At, q.Planned = at.UnixMilli(), true
	}
	_, v, err := sendStep(r, q)
	noError(t, err)
	var p []float64
	for _, skill := range vocabulary() {
		p = append(p, v.P[skill])
	}
	return invocationsReply{Predictions: [][]float64{p}}
}

func TestInvocations_AgreeWithStepsOnTimedAnswers(t *testing.T) {
	kinds := kindsOfModels()
	kinds["rekt with clocks"] = ofClocks
	kinds["rekt that corrects students"] = ofCorrectedStudents
	log := randomLog(1030, 5) // longer than a ReKT model's memory
	for k := 3; k < len(log); k += 4 {
		log[k].Answered, log[k].Simultaneous = log[k-1].Answered, true
	}
	header := []string{"student", "skill", "correct", "item", "time", "elapsed", "order", "together"}
	var rows [][]any
	var records []map[string]any
	var text strings.Builder
	columns, file := map[string][]any{}, csv.NewWriter(&text)
	noError(t, file.Write(header))
	for k, a := range slices.Backward(log) {
		row := []any{"x", a.Skill, a.Correct, a.Item, time.UnixMicro(a.Answered).Format(time.RFC3339Nano), a.Elapsed, k, a.Answered}
		record, cells := map[string]any{}, []string{}
		for c, name := range header {
			record[name], columns[name], cells = row[c], append(columns[name], row[c]), append(cells, fmt.Sprint(row[c]))
		}
		rows, records = append(rows, row), append(records, record)
		noError(t, file.Write(cells))
	}
	file.Flush()
	sequence := map[string]any{
		"skills": columns["skill"], "correct": columns["correct"], "items": columns["item"], "times": columns["time"],
		"elapsed": columns["elapsed"], "order": columns["order"], "together": columns["together"],
	}
	for kind, of := range kinds {
		t.Run(kind, func(t *testing.T) {
			r := startReplica(t, storeModel(t, of).config(t))
			last := time.UnixMicro(log[len(log)-1].Answered).UTC()
			for date, at := range map[string]time.Time{"": {}, last.AddDate(0, 0, 9).Format(time.RFC3339Nano): last.AddDate(0, 0, 9)} {
				want := stepPredictions(t, r, log, at)
				got := map[string]invocationsReply{"CSV": invoke(t, r, "?at="+date, "text/csv", text.String())}
				for format, data := range map[string]any{
					"dataframe_split": map[string]any{"columns": header, "data": rows}, "dataframe_records": records,
					"inputs": columns, "instances": []any{sequence},
				} {
					got[format] = invokeJSON(t, r, map[string]any{format: data, "params": map[string]any{"at": date}})
				}
				for format, reply := range got {
					if d := cmp.Diff(want, reply); d != "" {
						t.Errorf("%s at %q (-want +got):\n%s", format, date, d)
					}
				}
			}
		})
	}
}

// timedRequest returns a request with two answers of a student. Without times it has no time column.
func timedRequest(params map[string]any, times ...any) map[string]any {
	frame := map[string]any{"student": []string{"secret", "secret"}, "skill": []string{"7", "a b"}, "correct": []int{1, 0}}
	if times != nil {
		frame["time"] = times
	}
	return map[string]any{"inputs": frame, "params": params}
}

func TestInvocations_ReadTimesAsImportsDo(t *testing.T) {
	r := startReplica(t, storeModel(t, ofClocks).config(t))
	first, second := time.Date(2026, 1, 2, 23, 0, 0, 0, time.UTC), time.Date(2026, 1, 13, 22, 30, 0, 0, time.UTC)
	log := []wire.StepAttempt{{Skill: "a b", Answered: first.UnixMicro()}, {Skill: "7", Correct: true, Answered: second.UnixMicro()}}
	want := stepPredictions(t, r, log, second.Add(30*time.Minute))
	for _, times := range [][]any{
		{second.Unix(), first.Unix()},
		{second.UnixMilli(), first.UnixMilli()},
		{second.UnixNano(), fmt.Sprint(first.UnixNano())},
		{"2026-01-13 23:30:00", "2026-01-02T23:00:00Z"},
		{"13/01/2026 23:30", "03/01/2026 00:00"},
		{"13. Januar 2026 um 23:30", "Jan 3, 2026"},
	} {
		got := invokeJSON(t, r, timedRequest(map[string]any{"at": "2026-01-14", "zone": "Europe/Berlin"}, times...))
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("times %v (-want +got):\n%s", times, d)
		}
	}
}

func TestInvocations_WarnOfUnusedInput(t *testing.T) {
	r := startReplica(t, storeModel(t, ofClocks).config(t))
	const day, later, ignored = "2026-01-01", "2026-01-05", "the column time is ignored"
	untimed := timedRequest(nil)
	for name, c := range map[string]struct {
		request, sameAs map[string]any
		warning         string
	}{
		"words":            {timedRequest(nil, later, "secret"), untimed, ignored},
		"empty cell":       {timedRequest(nil, later, nil), untimed, ignored},
		"object":           {timedRequest(nil, later, map[string]int{"a": 1}), untimed, ignored},
		"long cell":        {timedRequest(nil, later, strings.Repeat("1", 100_000)), untimed, ignored},
		"ambiguous dates":  {timedRequest(nil, "02/03/2026", "01/03/2026"), untimed, ignored},
		"order numbers":    {timedRequest(nil, 1, 2), untimed, "only order the answers"},
		"at without times": {timedRequest(map[string]any{"at": later}), untimed, "at is ignored"},
		"at too early": {
			timedRequest(map[string]any{"at": day}, day, later), timedRequest(map[string]any{"at": later}, day, later), "at is before",
		},
	} {
		got, want := invokeJSON(t, r, c.request), invokeJSON(t, r, c.sameAs)
		if d := cmp.Diff(want.Predictions, got.Predictions); d != "" || want.Warnings != nil {
			t.Errorf("%s: the reference has warnings %q; predictions (-want +got):\n%s", name, want.Warnings, d)
		}
		if len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], c.warning) || strings.Contains(got.Warnings[0], "secret") {
			t.Errorf("%s: got warnings %q, want one with %q and no cell", name, got.Warnings, c.warning)
		}
	}
}

func TestInvocations_UnreadableTimeAffectsOneStudent(t *testing.T) {
	r := startReplica(t, storeModel(t, ofClocks).config(t))
	const frame = "student,skill,correct,time\nx,7,1,2026-02-01\nx,7,0,2026-01-01\n"
	alone, both := invoke(t, r, "", "text/csv", frame), invoke(t, r, "", "text/csv", frame+"y,7,1,\n")
	if !slices.Equal(alone.Predictions[0], both.Predictions[0]) || len(both.Warnings) != 1 || !strings.Contains(both.Warnings[0], "predictions[1]") {
		t.Errorf("got %+v, want %v first and a warning about the second student", both, alone.Predictions[0])
	}
}

func TestInvocations_RejectBadDates(t *testing.T) {
	r := startReplica(t, storeModel(t, ofClocks).config(t))
	for body, want := range map[string]string{
		`{"inputs": [[1]], "params": {"at": "soon"}}`:                         `"at" is "soon"`,
		`{"inputs": [[1]], "params": {"at": 5}}`:                              `"at" is "5"`,
		`{"inputs": [[1]], "params": {"zone": "Asia/Tokyo"}}`:                 "in the query",
		`{"instances": [{"skills": ["7"], "correct": [1], "times": [1, 2]}]}`: "2 values of time",
	} {
		checkRefused(t, post(t, r, "/invocations?zone=UTC", "application/json", body), body, want)
	}
	checkRefused(t, post(t, r, "/invocations?zone=Berlin", "application/json", `{"inputs": [[1]]}`), "zone=Berlin", "Europe/Berlin")
}
