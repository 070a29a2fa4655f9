package erasure_test

import (
	"slices"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestErasure_RemovesUploadWhoseDatasetLacksAStudentAfterCorrections(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	upload := c.write("rows of ada, which newer rows give to ben")
	_, record := c.dataset("ben")
	token := c.begin("import", stagekind.Import, map[string]string{"events": upload})
	c.apply(wire.CmdTaskResult, wire.TaskResult{
		Task: "import/s/0", Token: token, Outputs: map[string]string{"dataset": record.ID}, Dataset: record,
		Result: []byte(`{"dataset":{"warnings":["` + wire.VacatedReason + `"]}}`),
	})
	c.forget("ada")
	if got := c.find().Removed; !slices.Equal(got, []string{upload}) {
		t.Errorf("removed files = %v, want the upload", got)
	}
}
