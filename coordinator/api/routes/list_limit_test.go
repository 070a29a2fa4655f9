package routes_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestLists_ClampLimitAndClientReadsAllPages(t *testing.T) {
	const total = wire.MaxListLimit + 2
	b := newTrainingBench(t)
	for k := range total {
		b.must(wire.CmdSubmitJob, wire.SubmitJob{
			Job:    wire.Job{ID: fmt.Sprint("many-", k), Name: "many"},
			Stages: []wire.Stage{{Name: jobfile.StudyStage, Kind: stagekind.Tune, Run: jobfile.Batch, Tasks: 1, Fan: true}},
		})
	}
	for _, route := range []string{"/v1/jobs", "/v1/studies"} {
		for limit, want := range map[string]int{"7": 7, "0": wire.MaxListLimit, "1001": wire.MaxListLimit, "99999999999999999999": wire.MaxListLimit} {
			var got []struct{}
			if b.get(route+"?limit="+limit, &got); len(got) != want {
				t.Errorf("%s?limit=%s: got %d entries, want %d", route, limit, len(got), want)
			}
		}
	}
	if all, err := b.api.History(t.Context(), "many", 0); err != nil || len(all) != total || all[total-1].ID != "many-0" {
		t.Errorf("History: got %d jobs, %v; want all %d", len(all), err, total)
	}
	if some, err := b.api.ListJobs(t.Context(), client.JobQuery{Limit: total - 1}); err != nil || len(some) != total-1 {
		t.Errorf("ListJobs: got %d jobs, %v; want %d", len(some), err, total-1)
	}
}
