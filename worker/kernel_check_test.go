package worker

import (
	"context"
	"errors"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
)

func TestCheckKernels_RefusesTrainingOnAFaultyWorker(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.CheckArithmetic = func(context.Context) error { return errors.New("1 + 1 = 3") }
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	c.assign("job/train/0", stagekind.Train, jobfile.Elastic, "{}")
	c.await(t, "the result", func() bool { return len(c.results) > 0 })
	c.update(func() {
		if r := c.results[0]; !strings.Contains(r.Error, "computes wrong results") || r.DiscardState {
			t.Errorf("got %+v, want a refusal that keeps the stage's state", r)
		}
	})
}
