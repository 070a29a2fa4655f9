package erasure_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// The test simulates an erasure by the previous release, which marked the student as erased but left the ID in a file
// name. The student appears only in that name, not in the dataset.
func TestFind_RedactsIDLeftByEarlierErasure(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, record := c.dataset("ben")
	extraction, err := lake.WriteExtraction(t.Context(), c.blobs, &lake.Extraction{Dataset: record.ID, Dropped: []lake.Count{{Rows: 1, At: "pupil-ada.csv, row 2"}}})
	if err != nil {
		t.Fatal(err)
	}
	token := c.begin("extract", stagekind.Extract, nil)
	c.apply(wire.CmdTaskResult, wire.TaskResult{
		Task: "extract/s/0", Token: token, Outputs: map[string]string{"extraction": extraction, "dataset": record.ID}, Dataset: record,
		Result: json.RawMessage(`{"dataset":{"left_out":[{"what":"row","at":"pupil-ada.csv, row 2"}]}}`),
	})
	c.apply(wire.CmdPutAlerts, wire.PutAlerts{Alerts: []wire.Alert{{ID: "a", Rule: "r", Since: 1, Status: wire.AlertFiring, Text: "job j failed: stage import failed: pupil-ad…"}}})
	c.forget("ada")
	c.apply(wire.CmdErase, wire.Erase{Students: []string{c.state.Read().ForgottenStudents(nil)[0].ID}})
	before := *c.state.Read().ForgottenStudents(nil)[0]

	for pass := 0; erasure.IsDue(c.state.Read(), time.Now()); pass++ {
		if pass == 3 {
			t.Fatalf("the erasure does not end: %+v", c.find())
		}
		c.apply(wire.CmdErase, c.find().Erase)
	}
	v := c.state.Read()
	s, _ := v.Stage(nil, "extract", "s")
	e, err := lake.ReadExtraction(t.Context(), c.blobs, s.Outputs["extraction"])
	const want = "pupil-***.csv, row 2"
	if err != nil || e.Dataset != record.ID || e.Dropped[0].At != want || !strings.Contains(string(s.Result), want) {
		t.Errorf("extraction %+v, result %s, %v; want the same dataset and %q", e, s.Result, err, want)
	}
	if a, _ := v.Alert(nil, "a"); strings.Contains(a.Text, "pupil") {
		t.Errorf("the alert says %q", a.Text)
	}
	if got := v.ErasedFiles(); !slices.Equal(got, []string{extraction}) {
		t.Errorf("erased blobs %v, want only the extraction", got)
	}
	if after := v.ForgottenStudents(nil)[0]; after.Erased != before.Erased || v.ErasedThrough() != c.index {
		t.Errorf("erased at %d and through %d, want %d and %d, so that disks are cleaned again", after.Erased, v.ErasedThrough(), before.Erased, c.index)
	}
}
