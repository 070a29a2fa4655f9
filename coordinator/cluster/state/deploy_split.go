package state

import (
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// checkSplit rejects a manual split that gives more traffic to a version that failed a gate. If an admin overrides the gates, it
// returns their names. The gates of an automatic or forced rollout were settled when the rollout started.
func (t *tx) checkSplit(m trafficMove, c wire.MoveTraffic) (overridden string, err *wire.Error) {
	if c.Auto || versionWithAllTraffic(m.routes) != 0 || t.level() < featurelevel.GatedSplits {
		return "", nil
	}
	incoming := m.incomingRoute()
	v := t.version(c.Model, incoming.Version)
	isForced := m.from.Forced != "" && incoming.Version == m.from.Next
	if incoming.Percent <= m.from.Share(incoming.Version) || isForced || t.countPromotions(v) > 0 {
		return "", nil
	}

	failed, err := t.checkGates(t.model(c.Model), v)
	if err == nil || failed == "improvement" || failed == failedBaseline { // an A/B test needs no proof that the version is better
		return "", nil
	}
	if !c.Force {
		return "", refuseWith(err.Code, "%s; to give it more traffic, an admin must add --force and --reason", err.Message)
	}
	_, overridden, err = t.checkPromotion(wire.Promote{
		Model: c.Model, Version: v.Version, Stage: wire.Production, Force: true, Admin: c.Admin, Reason: c.Reason,
	})
	return overridden, err
}

// incomingRoute returns the new route of a version that was not serving before the move. If the serving version gets all traffic,
// it returns 0 % for the version that was being rolled out, or the zero value without a rollout.
func (m trafficMove) incomingRoute() wire.Route {
	for _, r := range m.routes {
		if r.Version != m.from.Base() {
			return r
		}
	}
	return wire.Route{Version: m.from.Next}
}
