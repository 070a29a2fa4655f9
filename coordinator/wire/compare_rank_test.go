package wire_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestRank_PutsSkippedRunsLast(t *testing.T) {
	t.Parallel()
	c := wire.Comparison{Runs: []wire.ComparedRun{
		{ID: "skipped", Status: wire.Done, Skipped: "no new answers"},
		{ID: "waiting", Status: wire.Pending},
	}}
	c.Rank()
	if got := c.Runs[1].ID; got != "skipped" {
		t.Errorf("last run = %s, want the skipped run", got)
	}
}

func TestRank_OrdersByValidationAUCWithUnfinishedRunsLast(t *testing.T) {
	t.Parallel()
	run := func(id string, status wire.Status, valid, test float64) wire.ComparedRun {
		r := wire.ComparedRun{ID: id, Status: status}
		if valid > 0 {
			r.Best = &wire.EpochMetrics{ValidAUC: valid}
		}
		if test > 0 {
			r.Test = &wire.Measures{AUC: test}
		}
		return r
	}
	c := wire.Comparison{
		Runs: []wire.ComparedRun{
			run("running", wire.Running, 0.9, 0), run("lucky", wire.Done, 0.6, 0.9), run("best", wire.Done, 0.7, 0.6),
			run("stopped", wire.Stopped, 0.95, 0), run("refused", wire.Failed, 0.65, 0.6), run("import", wire.Done, 0, 0),
		},
		Settings: []wire.ComparedSetting{{Key: "train.lr", Values: []any{0, 1, 2, 3, 4, 5}}},
	}
	c.Rank()
	var ids []string
	for _, r := range c.Runs {
		ids = append(ids, r.ID)
	}
	if d := cmp.Diff([]string{"best", "refused", "lucky", "import", "stopped", "running"}, ids) +
		cmp.Diff([]any{2, 4, 1, 5, 3, 0}, c.Settings[0].Values); d != "" {
		t.Error(d)
	}
}
