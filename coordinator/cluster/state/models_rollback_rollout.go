package state

import (
	"fmt"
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

// DescribeCancelledRollout says that the command with the given index has cancelled a model's rollout, or returns "". before is a
// state from before that command.
func (v *View) DescribeCancelledRollout(before *View, model string, index uint64) string {
	old, wasDeployed := before.Deployment(nil, model)
	d, isDeployed := v.Deployment(nil, model)
	if !wasDeployed || !isDeployed || old.Next == 0 || d.Next == old.Next || d.ModifyIndex != index {
		return ""
	}
	text := fmt.Sprintf("the rollout of %s@%d was cancelled", model, old.Next)
	if d.Base() == 0 {
		return fmt.Sprintf(`%s; no version is serving until you run "cohort deploy start %s@production"`, text, model)
	}
	return fmt.Sprintf("%s; version %d has all traffic", text, d.Base())
}
