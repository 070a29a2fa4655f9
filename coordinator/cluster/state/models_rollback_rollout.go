package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// cancelRolledBackRollout cancels a model's rollout if the current command has rolled its version back in the registry. Otherwise
// the last step of the rollout would promote that version again. The registry keeps the version that the command has chosen, even
// if the traffic returns to another version.
func (t *tx) cancelRolledBackRollout(model string) *wire.Error {
	d := t.deployment(model)
	if d == nil || d.Next == 0 || t.level() < featurelevel.LastingRollbacks {
		return nil
	}
	history := t.history(model)
	change := history[len(history)-1]
	past := wire.Replay(history[:len(history)-1]).Past
	if change.Index != t.index || !slices.Contains(rolledBackBy(change, past), d.Next) {
		return nil
	}

	m := trafficMove{from: d, abandoned: d.Share(d.Next) == 0}
	if !m.abandoned {
		m.routes = []wire.Route{{Version: d.Base(), Percent: 100}}
		if err := t.checkRoutes(d, m.routes); err != nil {
			return refuseWith(err.Code, "the rollback must cancel the rollout of %s@%d, but %s", model, d.Next, err.Message)
		}
	}
	t.applyTraffic(m, wire.MoveTraffic{Model: model, Rollback: true, Reason: change.Reason})
	return nil
}

// returnProduction rolls production back if the current command has cancelled the rollout of its version before any traffic had moved.
// Otherwise an erasure's retraining would release that version. before is the deployment before the command.
func (t *tx) returnProduction(before *wire.Deployment, reason string) {
	if t.view().productionOf(before.Model) != before.Next || t.level() < featurelevel.ProtectedRollouts {
		return
	}
	// Without a serving version, the target is the previous production version. If there is no usable target, production stays.
	_ = t.rollBackModel(wire.Promote{Model: before.Model, Version: before.Base(), Reason: reason})
}
