package state_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestWaitingData_OutlastsRetraining(t *testing.T) {
	l := renamedLog(t, featurelevel.Newest)
	l.runFed(fedRun{id: "new-1", lost: 1})
	l.runFed(fedRun{id: "new-2", lost: 1})
	before := l.s.Read().WaitingData(rasch)

	// A retraining has the facts of the original job, but neither extracts nor validates.
	stages := l.fedSubmission(fedRun{id: "old-retrained"}).Stages[2:]
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "retraining", Name: wire.RetrainingName(rasch)}, Stages: stages})
	l.forceInTurn(l.ends("retraining", "old-retrained", asIs))

	after := l.s.Read().WaitingData(rasch)
	if got := len(after.Runs); got != 2 {
		t.Errorf("got %d waiting runs, want 2", got)
	}
	if after.Reason != before.Reason {
		t.Errorf("reason = %q, want %q", after.Reason, before.Reason)
	}
}
