package systemtest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

func TestJobRun_DividesOnlyTheEvaluationOfALargeLog(t *testing.T) {
	long(t)
	t.Parallel()
	url := startCluster(t, 2).URL()
	run := func(events string, workers int) (wire.JobView, wire.StageView) {
		t.Helper()
		file := fmt.Sprintf("name: large\ndata: {events: %q}\nmodel: {kind: rekt}\nsplit: {test: 0.1, valid: 0.02}\ntrain: {epochs: 1, workers: {min: 1, max: %d}}\n", events, workers)
		j := final(t, cohort(t, file, nil, "job", "run", "-", "-o", "json", "-q", "--addr", url))
		return j, j.Stages[slices.IndexFunc(j.Stages, func(s wire.StageView) bool { return s.Name == "test" })]
	}
	if _, small := run(simulated(t, simulate.Config{Students: 300, Skills: 5, Answers: 12, Seed: 3}), 2); small.Run != jobfile.Batch {
		t.Errorf("a small log is tested by a stage that runs as %s, want %s", small.Run, jobfile.Batch)
	}
	large := simulated(t, simulate.Config{Students: 18_000, Skills: 5, Answers: 60, Seed: 3})
	together, divided := run(large, 2)
	if divided.Run != jobfile.Elastic || divided.Round == 0 || together.Training == nil || together.Training.Stage != "train" {
		t.Errorf("got the stage %+v and the training %+v, want an elastic test that is not shown as the training", divided.Stage, together.Training)
	}
	alone, whole := run(large, 1)
	for _, key := range []string{"test", "test_by_skill", "baselines"} {
		if got, want := string(together.Result[key]), string(alone.Result[key]); got != want || want == "" {
			t.Errorf("%s: got %s on two workers, want %s", key, got, want)
		}
	}
	if diff := cmp.Diff(whole.Outputs, divided.Outputs); diff != "" {
		t.Errorf("outputs (-alone +together):\n%s", diff)
	}
}
