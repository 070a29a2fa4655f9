package evaluate

import (
	"math"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
)

const splitByStudent = "split: {test: 0.3, valid: 0.2}\n"

func TestEvaluate_MeasuresACorrectedModelAsItIsServed(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	events := timedLog(60, byAbility)
	run := runTimed(r, events, rektModel+splitByStudent, nil)
	e := run["evaluate"].Evaluation

	s := wire.TestSettings{Window: 20, Split: e.Split, Model: jobfile.ModelSpec{Kind: jobfile.ReKT}}
	data, err := loadTestData(t.Context(), timedEnv(r), run["shard"].Outputs, s)
	if err != nil {
		t.Fatal(err)
	}
	p, m, err := checkpoint.LoadWeights(t.Context(), r.blobs, run.weights())
	if err != nil {
		t.Fatal(err)
	}
	served, err := data.PredictAsReplica(p, m, "", 1, true)
	if err != nil {
		t.Fatal(err)
	}
	want, err := metric.Compute(served.ByItem, data.Parts[sequence.Test].Right())
	if err != nil {
		t.Fatal(err)
	}
	if e.Of.LogLoss != want.LogLoss || !m.CorrectsStudents {
		t.Errorf("as the candidate: got the log loss %g and CorrectsStudents %t, want %g and true", e.Of.LogLoss, m.CorrectsStudents, want.LogLoss)
	}

	// The shards of a dkt candidate have no items.
	against := runTimed(r, events, "model: {embed: 8, hidden: 8}\n"+splitByStudent, run)["evaluate"].Evaluation.Against
	if math.Abs(against.LogLoss-want.LogLoss) > 1e-12 {
		t.Errorf("in production: got the log loss %g, want %g", against.LogLoss, want.LogLoss)
	}
}
