package erasure_test

import (
	"slices"
	"testing"

	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
)

// runExport runs a job of a pipeline that creates a dataset, and exports its scores to a bucket.
func (c *cluster) runExport(pipeline, run string, d *wire.Dataset) {
	c.t.Helper()
	id := pipeline + "-" + run
	c.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: pipeline}, Stages: []wire.Stage{{
		Name: "s", Kind: stagekind.Import, Tasks: 1,
	}, {
		Name: "export", Kind: stagekind.Export, Tasks: 1, After: []string{"s"}, Inputs: map[string]string{"dataset": "s/dataset"},
		Settings: []byte(`{"to":"s3://warehouse/scores/","format":"parquet"}`),
	}}})
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/s/0", Node: "w", Session: "s"}}})
	c.end(id, c.index, map[string]string{"dataset": d.ID}, d)
	c.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/export/0", Node: "w", Session: "s"}}})
	c.apply(wire.CmdTaskResult, wire.TaskResult{Task: id + "/export/0", Token: c.index})
}

// exportStudents calls runExport, and then records the supersets.
func (c *cluster) exportStudents(pipeline, run string, students ...string) {
	c.t.Helper()
	_, d := c.dataset(students...)
	c.runExport(pipeline, run, d)
	for _, command := range erasure.FindSupersets(c.t.Context(), c.state.Read(), c.blobs) {
		c.apply(wire.CmdPutSuperset, command)
	}
}

func (c *cluster) commitAllPasses() {
	c.t.Helper()
	for found := c.find(); !found.IsEmpty(); found = c.find() {
		c.apply(wire.CmdErase, found.Erase)
	}
}

// checkListedPipelines erases a student, and checks the pipelines of the exports for each of the student's erasure records.
func (c *cluster) checkListedPipelines(student string, want ...string) {
	c.t.Helper()
	c.forget(student)
	c.commitAllPasses()
	v := c.state.Read()
	for _, record := range v.ForgottenStudents(nil) {
		if record.ID != wire.HashStudent(record.Salt, student) {
			continue
		}
		var got []string
		for _, e := range v.Exports().With(record) {
			got = append(got, e.Pipeline)
		}
		if !slices.Equal(got, want) {
			c.t.Errorf("pipelines for %s = %q, want %q", student, got, want)
		}
	}
}

func TestExports_OmitPipelinesThatOtherErasuresHaveChanged(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.exportStudents("algebra", "1", "ada", "alan", "both")
	c.exportStudents("latin", "1", "livia", "lucius", "both")
	c.forget("ada")
	c.checkListedPipelines("livia", "latin")
	c.checkListedPipelines("ada", "algebra")
	c.checkListedPipelines("both", "algebra", "latin")
	c.checkListedPipelines("alan", "algebra") // the last student of algebra
	c.checkListedPipelines("lucius", "latin")
	c.checkListedPipelines("nobody")
}

func TestExports_OfDeletedDatasetsAreListedWithoutASuperset(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.exportStudents("growing", "1", "ada")
	c.exportStudents("growing", "2", "ada", "alan")
	c.exportStudents("changing", "1", "livia")
	c.exportStudents("changing", "2", "lucius", "lucia")
	c.apply(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"growing-1", "changing-1"}})
	c.checkListedPipelines("livia", "changing")
	c.checkListedPipelines("ada", "growing", "changing")
	c.apply(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"growing-2"}})
	c.checkListedPipelines("alan", "growing", "changing")
}

func TestExports_AreListedForEachRecordOfAStudent(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.exportStudents("algebra", "1", "ada", "alan")
	imported := erasure.NewRecord([]byte("other salt"), "ada", [][]byte{[]byte(mask.DefaultKey)}, nil, 0)
	c.apply(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{imported}})
	c.checkListedPipelines("ada", "algebra")
}
