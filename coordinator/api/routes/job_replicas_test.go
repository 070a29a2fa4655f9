package routes_test

import (
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func TestListJobs_OmitsReplicasBeforeApplyingTheLimit(t *testing.T) {
	b := newBench(t)
	b.ready()
	b.make("j1", "w1", 0.1)
	if _, err := b.api.StartDeployment(t.Context(), "rasch", wire.DeployRequest{Spec: jobfile.DefaultDeploy()}); err != nil {
		t.Fatal(err)
	}
	for omit, want := range map[bool]string{false: b.deployed().Jobs[1], true: "j1"} {
		jobs, err := b.api.ListJobs(t.Context(), client.JobQuery{Limit: 1, OmitReplicas: omit})
		if err != nil || len(jobs) != 1 || jobs[0].ID != want {
			t.Errorf("OmitReplicas %t: got %+v, %v; want job %s", omit, jobs, err, want)
		}
	}
}
