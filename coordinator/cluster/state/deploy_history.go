package state

import (
	"cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// recordTraffic adds a traffic move that changes no registry stage to the model's history. It omits the timed steps of a canary.
func (t *tx) recordTraffic(m trafficMove, c wire.MoveTraffic) {
	d := m.from
	route := m.incomingRoute()
	isTimedStep := c.Auto && !c.Rollback && route.Percent < 100
	if isTimedStep || route.Version == 0 {
		return
	}
	reason := c.Reason
	if c.Auto && route.Version == d.Next && route.Percent == 100 { // the leader only completes a request
		defer t.actAs(cmp.Or(d.StartedBy, t.actor))()
		reason = cmp.Or(d.StartReason, reason)
	}
	t.appendTrafficChange(c.Model, route, reason, m.overridden)
}

// appendTrafficChange adds a version's new percentage of the traffic to a model's history.
func (t *tx) appendTrafficChange(model string, r wire.Route, reason, overridden string) {
	if t.level() < featurelevel.TrafficChanges {
		return
	}
	t.appendChange(wire.ModelChange{
		Model: model, Version: r.Version, What: wire.ChangeTraffic, Percent: new(r.Percent), Reason: reason, Passed: overridden,
	})
}
