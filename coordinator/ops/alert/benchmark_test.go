package alert_test

import (
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestBenchmark_FiresNoAlert(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	job := wire.Job{ID: "failed", Name: "a" + wire.BenchmarkSuffix, Role: wire.Benchmark}
	w.run(job, stagekind.Noop, wire.CauseFatal, "broken")
	job.ID = "waiting"
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})
	w.look()
	w.after(2 * time.Hour)
	w.expect()
}
