package state_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func exportLogAt(t *testing.T, level int) *log {
	t.Helper()
	l := newLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	l.node("a", "s-a", 2)
	return l
}

// studentErasedNext returns the record of a student whom the next command would erase.
func (l *log) studentErasedNext(masked string) *wire.ForgottenStudent {
	return &wire.ForgottenStudent{Masked: []string{masked}, Meta: wire.Meta{CreateIndex: l.index + 1, ModifyIndex: l.index + 1}}
}

func (l *log) checkExports(student *wire.ForgottenStudent, want ...string) {
	l.t.Helper()
	var got []string
	for _, e := range l.s.Read().Exports().With(student) {
		text := strings.TrimSpace(e.Pipeline + ": " + e.Location + " " + e.Content)
		if r := e.Repeated; r != nil {
			text += fmt.Sprintf(", %d until %s in %s", r.Count, r.LastJob, r.LocationPrefix)
		}
		got = append(got, text)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		l.t.Errorf("exports (-want +got):\n%s", diff)
	}
}

// runReader runs a job until a command is ready to read an output of a stage, and then stops the job.
func (l *log) runReader(job string, kind stagekind.Kind, output string, created *wire.Dataset) {
	l.t.Helper()
	producer := batch("make")
	producer.Kind = kind
	producer.Inputs = map[string]string{"dataset": "data"}
	reader := batch("send", "make")
	reader.Kind = stagekind.Exec
	reader.Inputs = map[string]string{"file": "make/" + output, "copy": "make/" + output}
	l.submit(job, producer, reader)
	token := l.place(false, on(job+"/make/0", "a"))
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: job + "/make/0", Token: token, Outputs: map[string]string{output: "x"}, Dataset: created})
	l.must(wire.CmdStopJob, wire.StopJob{Job: job})
}

func TestExports_NameCommandsThatReadPredictionsOrScores(t *testing.T) {
	t.Parallel()
	l := exportLogAt(t, featurelevel.CompleteErasure-1)
	l.runReader("old", stagekind.Test, "predictions", nil)
	l.checkExports(l.studentErasedNext("ada"), "old: stage send predictions")
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.CompleteErasure})
	student := l.studentErasedNext("ada")
	l.runReader("new", stagekind.Score, stagekind.ScorePart(3), nil)
	l.runReader("metrics", stagekind.Test, "test", nil)
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"old", "new"}})
	l.checkExports(student, "old: stage send predictions")
	student.ModifyIndex = l.index // the erasure was in progress while the command read the scores
	l.checkExports(student, "old: stage send predictions", "new: stage send scores")
}

func TestExports_DoubtTheDatasetOfAnOldJobForEarlierErasures(t *testing.T) {
	t.Parallel()
	l := exportLogAt(t, featurelevel.CompleteErasure-1)
	l.runReader("old", stagekind.Test, "predictions", &wire.Dataset{ID: "data"})
	earlier := l.studentErasedNext("ada")
	l.must(wire.CmdErase, wire.Erase{})
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: featurelevel.CompleteErasure})
	l.checkExports(earlier, "old: stage send predictions")
	l.checkExports(l.studentErasedNext("ben"))
}

func TestExports_FollowAnErasureToTheSuccessor(t *testing.T) {
	t.Parallel()
	l := exportLogAt(t, featurelevel.RoutineErasure)
	l.runReader("algebra", stagekind.Test, "predictions", &wire.Dataset{ID: "data"})
	exported := l.s.Read().ExportedDatasets()[0]
	l.refused(wire.CodeConflict, wire.CmdPutSuperset, wire.PutSuperset{ExportedDatasets: exported, Superset: "gone"})
	l.must(wire.CmdErase, wire.Erase{
		Replaced: map[string]string{"data": "next"}, Datasets: []wire.Dataset{{ID: "next"}},
		Exported: []wire.ExportedStudents{{ExportedDatasets: exported, Masked: []string{"ada"}}},
	})
	l.checkExports(l.studentErasedNext("ada"), "algebra: stage send predictions")
	l.checkExports(l.studentErasedNext("livia"))
	l.must(wire.CmdErase, wire.Erase{Replaced: map[string]string{"next": "unsearched"}, Datasets: []wire.Dataset{{ID: "unsearched"}}})
	l.checkExports(l.studentErasedNext("livia"), "algebra: stage send predictions")
}

func TestExports_SummariseDeletedRunsOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	l := exportLogAt(t, featurelevel.RoutineErasure-1)
	for k, to := range []string{"s3://a1/all/", "s3://a1/all/", "s3://a2/all/", "s3://a1/2026-09.csv", "s3://a1/2026-10.csv"} {
		export := batch("export")
		export.Kind = stagekind.Export
		export.Settings = fmt.Appendf(nil, `{"to":%q,"format":"csv"}`, to)
		job := fmt.Sprintf("my-job-%c", 'a'+k)
		l.submit(job, export)
		l.must(wire.CmdStopJob, wire.StopJob{Job: job})
		l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{job}})
	}
	l.checkExports(l.studentErasedNext("ada"),
		"my-job: s3://a1/all/my-job-a.csv, 2 until my-job-b in s3://a1/all/my-job-",
		"my-job: s3://a2/all/my-job-c.csv",
		"my-job: s3://a1/2026-09.csv, 2 until my-job-e in s3://a1/2026-")
}
