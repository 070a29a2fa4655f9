package alert_test

import (
	"slices"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

const slowIncident = "deployment-degraded map[model:tutor] 1"

// intervals returns n points of ten seconds.
func intervals(n int, requests int64, p99MS float64) []wire.TrafficPoint {
	return slices.Repeat([]wire.TrafficPoint{{Requests: requests, P99MS: p99MS}}, n)
}

// newServingWorld returns a world whose model has had its only version for a long time, with a latency threshold of 250 ms.
func newServingWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, jobfile.AlertRule{Name: jobfile.WhenDegraded, When: jobfile.WhenDegraded, Group: []string{"model"}})
	w.more.deployments = []*wire.Deployment{{Model: "tutor", Spec: jobfile.DeploySpec{P99MS: 250}}}
	return w
}

func (w *world) serve(points ...[]wire.TrafficPoint) {
	w.t.Helper()
	w.facts.Traffic = map[string]wire.TrafficHistory{"tutor": {Interval: 10 * second, Points: slices.Concat(points...)}}
	w.after(10 * time.Second)
}

func TestSlowModel_NeedsALastingBreachWithManyRequests(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		points []wire.TrafficPoint
		want   []string
	}{
		"lasting":          {points: slices.Concat(intervals(14, 70, 9), intervals(16, 70, 300)), want: []string{slowIncident}},
		"at the threshold": {points: intervals(30, 70, 250)},
		"burst":            {points: slices.Concat(intervals(15, 70, 9), intervals(15, 9000, 300))},
		"quiet course":     {points: intervals(30, 33, 300)},
		"recovered":        {points: slices.Concat(intervals(90, 70, 300), intervals(15, 70, 9))},
		"new leader":       {points: intervals(3, 9000, 300)},
	} {
		t.Run(name, func(t *testing.T) {
			w := newServingWorld(t)
			w.serve(c.points)
			w.expect(c.want...)
		})
	}
}

func TestSlowModel_StaysReportedUnderANewLeader(t *testing.T) {
	t.Parallel()
	w := newServingWorld(t)
	w.serve(intervals(30, 70, 300))

	w.serve()
	w.expect(slowIncident)

	w.serve(intervals(15, 70, 9))
	w.expect()
}
