package systemtest

import (
	"encoding/csv"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestModelItems_PrintsATableAndCSV(t *testing.T) {
	t.Parallel()
	const reason = "120 of 1200 students (10 %) answered correctly, including only 33 of the 300 strongest (11 %)."
	reply := wire.ItemsReply{Model: wire.ServedModel{Name: "algebra", Version: 3}, Total: 5, Items: []wire.LiveItem{
		{Item: "q17", Report: &wire.ItemReport{
			Students: 1200, Correct: wire.Estimate{Value: 0.1, Low: 0.08, High: 0.12}, Difficulty: wire.Estimate{Value: 2, Low: 1.5, High: 2.5},
			WrongKey: 0.99, Finding: wire.ItemWrongKey, Text: "probably a wrong answer key", Reason: reason,
		}},
		{Item: "q99", Answers: 30, Deviation: -2.5, New: true},
	}}
	_, url := newFake(t, map[string][]any{"GET /v1/items": {reply, reply}})

	table := cohort(t, "", nil, "model", "items", "algebra", "--addr", url)
	table.expect(t, 0, "2 of 5 questions")
	words := strings.Join(strings.Fields(table.out), " ")
	for _, row := range []string{"q17 1,200 10 % (8 to 12) +2.0 ±0.5 +0.0 ±0.0 - - probably a wrong answer key", "q99 - - - - 30 -2.5 new", "q17: " + reason} {
		if !strings.Contains(words, row) {
			t.Errorf("the table lacks the row %q:\n%s", row, table.out)
		}
	}

	rows, err := csv.NewReader(strings.NewReader(cohort(t, "", nil, "model", "items", "algebra", "-o", "csv", "--addr", url).out)).ReadAll()
	if err != nil || len(rows) != 3 {
		t.Fatalf("got %q, %v; want a header and two rows of the same width", rows, err)
	}
	want := map[string]string{"students": "1200", "difficulty_low": "1.5000", "wrong_key": "0.9900", "finding": wire.ItemWrongKey, "reason": reason}
	got := map[string]string{}
	for k, column := range rows[0] {
		got[column] = rows[1][k]
	}
	for column, value := range want {
		if got[column] != value {
			t.Errorf("column %s: got %q, want %q", column, got[column], value)
		}
	}
}
