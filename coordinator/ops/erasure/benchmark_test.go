package erasure_test

import (
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestErasure_KeepsUploadOfStoppedBenchmarkOnlyIfAnotherJobHasReadIt(t *testing.T) {
	t.Parallel()
	for _, isRead := range []bool{true, false} {
		c := newCluster(t)
		inputs := map[string]string{"events": c.write("rows of ben")}
		if isRead {
			_, record := c.dataset("ben")
			token := c.begin("import", stagekind.Import, inputs)
			c.end("import", token, map[string]string{"dataset": record.ID}, record)
		}
		stages := []wire.Stage{{Name: "s", Kind: stagekind.Import, Tasks: 1, Inputs: inputs}}
		c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "b", Name: "b", Role: wire.Benchmark}, Stages: stages})
		c.apply(wire.CmdStopJob, wire.StopJob{Job: "b"})
		c.forget("ada")
		if _, isErased := c.find().Replaced[inputs["events"]]; isErased == isRead {
			t.Errorf("read by another job: %t, erased: %t; want only an unread upload to be erased", isRead, isErased)
		}
	}
}
