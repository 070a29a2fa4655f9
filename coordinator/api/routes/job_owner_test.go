package routes_test

import (
	"testing"

	"cohort/coordinator/client"
)

func TestListJobs_FiltersByOwnerBeforeLimit(t *testing.T) {
	b := newBench(t)
	for _, owner := range []string{"ann", "anna"} {
		api := client.New([]string{b.url}, client.Options{Actor: owner})
		t.Cleanup(api.Close)
		if _, err := api.Submit(t.Context(), pooledFile); err != nil {
			t.Fatal(err)
		}
	}
	jobs, err := b.api.ListJobs(t.Context(), client.JobQuery{Owner: "ann", Limit: 1})
	if err != nil || len(jobs) != 1 {
		t.Fatalf("got %d jobs (%v), want 1", len(jobs), err)
	}
	if got := jobs[0].Owner; got != "ann" {
		t.Errorf("owner = %q, want ann", got)
	}
}
