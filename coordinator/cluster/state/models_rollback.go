package state

import (
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// A model lists its rolled-back versions, so that pipelines cannot redeploy them automatically.

// checkUnattended rejects a pipeline's request to deploy or promote a version that was rolled back. A user's request
// (unattended is false) always passes.
func (t *tx) checkUnattended(v *wire.ModelVersion, unattended bool) *wire.Error {
	if !unattended {
		return nil
	}
	return t.model(v.Model).RefuseRolledBack(v)
}

// recordRollback records that a version was rolled back.
func (t *tx) recordRollback(model string, version int, reason string) {
	v := t.version(model, version)
	if v == nil || t.level() < featurelevel.Safeguards {
		return
	}
	t.dropRollbacks(model, func(r wire.Rollback) bool { return r.Version == version })
	t.putModel(*t.model(model), func(m *wire.Model) {
		m.Rollbacks = append(slices.Clone(m.Rollbacks), wire.Rollback{Version: version, WeightsHash: v.WeightsHash, Reason: reason})
	})
}

// readmitVersion deletes a version's rollback record, because the version has received traffic or gone into production.
// Unless that happened through a rollback (byRollback), it also deletes the records of other versions with the same
// weights.
func (t *tx) readmitVersion(model string, version int, byRollback bool) {
	if v := t.version(model, version); v != nil {
		t.dropRollbacks(model, func(r wire.Rollback) bool {
			return r.Version == version || (!byRollback && r.WeightsHash == v.WeightsHash)
		})
	}
}

func (t *tx) dropRollbacks(model string, drop func(wire.Rollback) bool) {
	m := t.model(model)
	if !slices.ContainsFunc(m.Rollbacks, drop) {
		return
	}
	t.putModel(*m, func(m *wire.Model) {
		m.Rollbacks = slices.DeleteFunc(slices.Clone(m.Rollbacks), drop)
		if len(m.Rollbacks) == 0 {
			m.Rollbacks = nil // nil, to match a state restored from a snapshot
		}
	})
}

// trackProduction updates the rollback records when a version goes into production. The past argument lists the
// versions that were in production before the change. Forcing an earlier version back into production also counts as a
// rollback.
func (t *tx) trackProduction(c wire.ModelChange, past []int) {
	back := c.What == wire.ChangeRolledBack || (c.Passed != "" && c.Version < c.Before && slices.Contains(past, c.Version))
	t.readmitVersion(c.Model, c.Version, back)
	for k := len(past) - 1; back && k >= 0 && past[k] != c.Version; k-- {
		t.recordRollback(c.Model, past[k], c.Reason)
	}
}

// trackTraffic updates the rollback records when traffic moves. A canary that loses all its traffic counts as rolled
// back, even without an explicit rollback.
func (t *tx) trackTraffic(m trafficMove, c wire.MoveTraffic) {
	to := wire.Deployment{Routes: m.routes}
	for _, r := range m.routes {
		if r.Percent > m.from.Share(r.Version) && r.Version != m.from.Base() {
			t.readmitVersion(c.Model, r.Version, c.Rollback)
		}
	}
	for _, r := range m.from.Routes {
		if to.Share(r.Version) == 0 && (c.Rollback || r.Version == m.from.Next) {
			t.recordRollback(c.Model, r.Version, rollbackReason(c))
		}
	}
}

// recordEarlierRollbacks creates rollback records from the models' histories when the cluster reaches
// featurelevel.Safeguards. It misses canaries that never reached production, because they are not in the history.
func (t *tx) recordEarlierRollbacks() {
	for _, m := range listRecords[wire.Model](nil, t.Txn, tableModels, "id") {
		history := dereferenceChanges(listRecords[wire.ModelChange](nil, t.Txn, tableHistory, "id", m.Name))
		for k, c := range history {
			if c.To == wire.Production && !c.External {
				t.trackProduction(c, wire.Replay(history[:k]).Past)
			}
		}
	}
}
