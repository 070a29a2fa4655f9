package alert_test

import (
	"testing"
	"time"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestResearchersJob_FiresNoAlert(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	job := wire.Job{ID: "failed", Name: "typo", RegisterOnly: true, ByResearcher: true}
	w.run(job, stagekind.Noop, wire.CauseFatal, "broken")
	job.ID = "waiting"
	job.Name = "large"
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})
	w.look()
	w.after(2 * time.Hour)
	w.expect()
	if items := explain.Attention(w.s.Read(), nil, w.now); len(items) > 0 {
		t.Errorf("the overview lists %+v, want nothing", items)
	}
}
