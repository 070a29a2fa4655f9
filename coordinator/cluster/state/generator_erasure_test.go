package state_test

import (
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/wire"
)

func (g *generator) forgetStudent() {
	salt := []byte(draw(g, "salt", "pepper"))
	id := wire.HashStudent(salt, g.drawStudent())
	g.request(wire.CmdForgetStudents, wire.ForgetStudents{
		Students:  []wire.ForgottenStudent{{ID: id, Salt: salt, Requested: g.now, Exact: g.oneIn(2)}},
		Lookups:   []wire.ErasureLookup{{ID: id, Masks: [][]byte{salt}}},
		LookupKey: wire.LookupKeyID(g.view().AuditKey()),
	})
}

// erase erases a student from the files of a job, from the job's versions and from a segment of the attempt log.
func (g *generator) erase() {
	v := g.view()
	student := drawRecord(g, v.ForgottenStudents(nil))
	c := wire.Erase{Students: []string{student.ID}, Tail: true, Replaced: map[string]string{}, Redactions: &wire.Redactions{}}
	job := draw(g, g.drawJob().ID, g.drawVersion().Job)
	for _, s := range v.Stages(nil, job) {
		g.eraseStage(&c, *s)
	}
	for _, version := range v.AllVersions() {
		if version.HasWeights() && !version.Starter && (version.Job == job || g.oneIn(4)) {
			g.eraseVersion(&c, version)
		}
	}
	if segment := draw(g, v.AttemptSegments(0)...); segment.Hash != "" {
		segment.Hash = g.successorOf(segment.Hash)
		c.Segments = append(c.Segments, segment)
	}
	for _, exported := range v.ExportedDatasets() {
		c.Exported = append(c.Exported, wire.ExportedStudents{ExportedDatasets: exported, Masked: []string{student.ID}})
	}
	c.Removed = slices.Sorted(maps.Keys(c.Replaced))
	g.propose(wire.CmdErase, c)
}

// successorOf returns the hash of a file after the next command has erased students from it.
func (g *generator) successorOf(hash string) string { return hashOf(g.newID(hash)) }

// eraseStage adds a stage's files and text to an erasure. Files with events get a successor, and derived files are deleted.
func (g *generator) eraseStage(c *wire.Erase, s wire.Stage) {
	for _, hash := range []string{s.Outputs["dataset"], s.Outputs["extraction"], s.Plan} {
		c.Replaced[hash] = g.successorOf(hash)
	}
	for _, hash := range []string{s.Inputs["events"], s.Outputs["shards"], s.Outputs["features"], s.Outputs["predictions"]} {
		c.Replaced[hash] = ""
	}
	delete(c.Replaced, "")
	delete(c.Replaced, wire.ErasedFile)

	if d, ok := g.view().Dataset(nil, s.Outputs["dataset"]); ok {
		c.Datasets = append(c.Datasets, wire.Dataset{ID: c.Replaced[d.ID], Events: d.Events - 1})
	}
	if s.Status == wire.Failed {
		s.Reason = "redacted"
		c.Redactions.Stages = append(c.Redactions.Stages, s)
	}
}

// eraseVersion adds a version that was trained on the student to an erasure. A version that is in use keeps its weights.
func (g *generator) eraseVersion(c *wire.Erase, v *wire.ModelVersion) {
	learned := wire.LearnedVersion{
		Model: v.Model, Version: v.Version, Students: c.Students,
		Remaining:   &wire.RemainingData{Since: g.now, Dataset: g.drawDataset(), Extraction: g.drawHash("extraction")},
		DropWeights: g.view().VersionInUse(v) == "",
	}
	if learned.DropWeights {
		c.Replaced[v.Weights] = ""
	}
	c.Learned = append(c.Learned, learned)
}

// retrain starts the retraining jobs that the real scheduler finds due.
func (g *generator) retrain() {
	v := g.view()
	for _, old := range retrain.DueRetrainings(v, g.now) {
		j, ok := v.Job(nil, old.Job)
		if !ok {
			g.t.Fatalf("job %s, which created %s@%d, was deleted", old.Job, old.Model, old.Version)
		}
		spec, _, err := expand.ParseStored(j)
		g.check(err)
		c, err := expand.Retrain(v, old, wire.ModelManifest{Model: old.Model, Spec: spec.Model, Train: spec.Train})
		g.check(err)
		g.propose(wire.CmdRetrainModel, c)
	}
}

// certifyErasure takes the last steps of an erasure.
func (g *generator) certifyErasure() {
	through := g.view().ErasedThrough()
	listed := g.view().LeftoversThrough()
	g.propose(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: draw(g, "c1", "c2"), Through: through, Leftovers: listed})
	g.propose(wire.CmdUpdateLeftovers, wire.UpdateLeftovers{Add: []string{fmt.Sprintf("%064x", through)}, DropThrough: listed})
	g.propose(wire.CmdDropErasureLookups, wire.DropErasureLookups{Through: through})
	if student := draw(g, g.view().ForgottenStudents(nil)...); student != nil {
		g.propose(wire.CmdPutErasures, wire.PutErasures{Erasures: []wire.StudentErasure{{Student: student.ID, Erased: student.Erased}}})
	}
}
