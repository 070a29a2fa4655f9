package state

import (
	"cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// recordTraffic adds a traffic move that changes no registry stage to the model's history. It omits a canary's later timed steps.
func (t *tx) recordTraffic(m trafficMove, c wire.MoveTraffic) {
	d := m.from
	route := m.incomingRoute()
	isTimedStep := c.Auto && !c.Rollback && route.Percent < 100
	startsCanary := isTimedStep && d.Share(route.Version) == 0 && t.level() >= featurelevel.WholeTrafficHistory
	if (isTimedStep && !startsCanary) || route.Version == 0 {
		return
	}
	reason := c.Reason
	if c.Auto && route.Version == d.Next && (route.Percent == 100 || startsCanary) { // the leader only completes a request
		defer t.actAs(cmp.Or(d.StartedBy, t.actor))()
		reason = cmp.Or(d.StartReason, reason)
	}
	t.appendTrafficChange(c.Model, route, reason, m.overridden)
}

// recordWithdrawal records that a rollback takes the traffic from the serving version. If that version is in production, the
// registry's entry names it already.
func (t *tx) recordWithdrawal(m trafficMove, c wire.MoveTraffic) {
	d := m.from
	serving := d.Base()
	losesTraffic := c.Rollback && !m.abandoned && serving != 0 && serving != versionWithAllTraffic(m.routes)
	if !losesTraffic || serving == t.view().productionOf(c.Model) || t.level() < featurelevel.WholeTrafficHistory {
		return
	}
	if c.Auto && d.Returning != "" { // the leader only completes a request
		defer t.actAs(cmp.Or(d.StartedBy, t.actor))()
	}
	t.appendTrafficChange(c.Model, wire.Route{Version: serving}, c.Reason, "")
}

// recordStoppedTraffic records that a stop takes the traffic from all versions of a deployment.
func (t *tx) recordStoppedTraffic(d *wire.Deployment, reason string) {
	if t.level() < featurelevel.WholeTrafficHistory {
		return
	}
	for _, r := range d.Routes {
		t.appendTrafficChange(d.Model, wire.Route{Version: r.Version}, reason, "")
	}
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
