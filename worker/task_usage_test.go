package worker

import (
	"context"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func (c *cluster) PutUsage(_ context.Context, q wire.PutUsage) (wire.Outcome, error) {
	c.update(func() { c.usages = append(c.usages, q) })
	return wire.Outcome{}, nil
}

func TestNode_ReportsUsageOnce(t *testing.T) {
	for name, test := range map[string]struct {
		kind                   stagekind.Kind
		run                    jobfile.RunKind
		withResult, separately int
	}{
		"finished task": {kind: stagekind.Noop, run: jobfile.Batch, withResult: 1},
		"revoked task":  {kind: stagekind.Idle, run: jobfile.Batch, separately: 1},
		"service":       {kind: stagekind.Idle, run: jobfile.Service},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulatedTime(t, func(t *testing.T, c *cluster) {
				const id = "job/stage/0"
				c.assign(id, test.kind, test.run, "")
				n := startNode(t, c)
				delay(time.Minute)
				c.update(func() { delete(c.assignments, id) })
				delay(time.Minute)
				closeNode(t, c, n)

				withResult := 0
				for _, r := range c.results {
					if r.Usage != nil {
						withResult++
					}
				}
				if withResult != test.withResult {
					t.Errorf("%d results have a usage, want %d", withResult, test.withResult)
				}
				if len(c.usages) != test.separately {
					t.Errorf("separate reports = %+v, want %d", c.usages, test.separately)
				}
			})
		})
	}
}
