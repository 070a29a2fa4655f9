package state

import (
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// moveTraffic changes how traffic is split among versions. A version that gets all the traffic is promoted to
// production in the same transaction. A rollback of a new version that has no traffic yet only stops that version's
// replicas.
func (t *tx) moveTraffic(c wire.MoveTraffic) (string, *wire.Error) {
	m, err := t.checkTraffic(c)
	if err != nil {
		return "", err
	}
	t.recordWithdrawal(m, c)
	if m.promotion != nil {
		if err := t.promoteWithTraffic(m, c); err != nil {
			return "", err
		}
	} else {
		t.recordTraffic(m, c)
	}
	t.applyTraffic(m, c)
	return c.Model, nil
}

// applyTraffic makes the changes of a traffic move, except for its promotion.
func (t *tx) applyTraffic(m trafficMove, c wire.MoveTraffic) {
	if m.abandoned {
		t.recordCancelledRollout(c.Model, m.from.Next, rollbackReason(c), c.Auto)
		t.dropVersion(m.from, m.from.Next, wire.RolledBack, rollbackReason(c))
		t.refreshSafeRollbackTarget(c.Model)
		t.returnProduction(m.from, rollbackReason(c))
		return
	}
	// During a rollout, the command may change the deployment's status even if the routes stay the same.
	if m.from.Next != 0 || !slices.Equal(m.routes, m.from.Routes) {
		t.trackTraffic(m, c)
		t.storeRoutes(m, c)
		t.refreshRollbackTarget(c.Model)
	}
	version := versionWithAllTraffic(m.routes)
	if !c.Rollback && version != m.from.Base() {
		t.feedAfterRelease(c.Model, version)
	}
	switch version {
	case 0, m.from.Next: // the version got its replicas when its rollout began
	case m.from.Base():
		t.restoreReplicaCount(c.Model)
	default:
		t.scaleStandby(c.Model, version)
	}
}

// promoteWithTraffic executes the promotion that a traffic move implies.
func (t *tx) promoteWithTraffic(m trafficMove, c wire.MoveTraffic) *wire.Error {
	p := *m.promotion
	name, reason := t.attributeMove(m, c)
	p.Reason = reason
	defer t.actAs(name)()
	return t.moveModel(p)
}

// trafficMove describes the changes that a MoveTraffic command would make.
type trafficMove struct {
	from       *wire.Deployment
	routes     []wire.Route
	abandoned  bool          // the command rolls back a new version that has no traffic yet, so it only stops that version's replicas
	promotion  *wire.Promote // nil if the production version does not change
	overridden string        // the failed gates that an admin overrides for a split
}

// checkTraffic returns the changes that a command would make, or the reason to reject it. It only reads, so the leader
// can call it before proposing the command.
func (t *tx) checkTraffic(c wire.MoveTraffic) (m trafficMove, err *wire.Error) {
	m.from, err = t.checkDeployment(c.Model, c.CheckIndex)
	if err != nil {
		return m, err
	}
	if c.Auto && !c.Rollback {
		if err := t.checkRolloutOrder(m.from); err != nil {
			return m, err
		}
	}
	m.routes = c.Routes
	if c.Rollback {
		m.routes, err = rollbackRoutes(m.from)
		if err != nil {
			return m, err
		}
		if m.routes == nil {
			m.abandoned = true
			return m, nil
		}
	}
	m.routes, err = normalizeRoutes(m.routes)
	if err != nil {
		return m, err
	}
	if err := t.checkRoutes(m.from, m.routes); err != nil {
		return m, err
	}
	m.overridden, err = t.checkSplit(m, c)
	if err != nil {
		return m, err
	}
	m.promotion, err = t.promotionOf(m.from, versionWithAllTraffic(m.routes), c)
	return m, err
}

// rollbackRoutes returns the routes that a rollback restores. It returns nil routes and no error if the new version has
// no traffic yet, since the routes then need no change. It returns an error if there is no version to return to.
func rollbackRoutes(d *wire.Deployment) ([]wire.Route, *wire.Error) {
	var target int
	switch {
	case d.Returning != "": // an older version is being started for this rollback
		target = d.Next
	case d.Next == 0: // no rollout is in progress
		target = d.Previous
	case d.Share(d.Next) == 0:
		return nil, nil
	default: // the traffic is split
		target = d.Base()
	}
	if target == 0 {
		return nil, refuseWith(wire.CodeConflict, "model %s has nothing to roll back to: no other version has replicas that answered before", d.Model)
	}
	return []wire.Route{{Version: target, Percent: 100}}, nil
}

// checkRoutes rejects routes to a version without a ready replica. Traffic may be split only between the currently
// serving version and one new version.
func (t *tx) checkRoutes(d *wire.Deployment, routes []wire.Route) *wire.Error {
	for _, r := range routes {
		job := d.Jobs[r.Version]
		if job == "" {
			return refuseUndeployed(d.Model, r.Version)
		}
		if err := t.checkNotReplaced(d.Model, r.Version); err != nil {
			return err
		}
		replicas := t.tasks(job, ServeStage)
		if len(readyAddrs(replicas)) == 0 {
			return refuseWith(wire.CodeConflict, "version %d of model %s has no ready replica", r.Version, d.Model)
		}
	}
	if versionWithAllTraffic(routes) != 0 {
		return nil
	}

	includesServing := slices.ContainsFunc(routes, func(r wire.Route) bool { return r.Version == d.Base() })
	includesIncoming := d.Next == 0 || slices.ContainsFunc(routes, func(r wire.Route) bool { return r.Version == d.Next })
	if len(routes) != 2 || !includesServing || !includesIncoming {
		return refuseWith(wire.CodeConflict, "model %s: traffic is split between the version that answers and one on its way", d.Model)
	}
	return nil
}

// promotionOf returns the promotion that is needed before a version can get all the traffic. It returns nil if the
// version is already in production, or if version is 0, which means that the traffic is split. It also returns nil if the
// command cancels the rollout of a version that is not in production.
//
// It returns an error if the model's gates do not allow the promotion. A rollback skips the gates, but its version must
// have been in production before.
func (t *tx) promotionOf(d *wire.Deployment, version int, c wire.MoveTraffic) (*wire.Promote, *wire.Error) {
	if version == 0 {
		return nil, nil
	}
	m := t.model(d.Model)
	if m != nil && m.Production == version {
		return nil, nil
	}
	cancelsRollout := c.Rollback && d.Next != 0 && d.Returning == ""
	if cancelsRollout && t.level() >= featurelevel.SafeRollbacks && m.Production != d.Next {
		return nil, nil
	}
	p := wire.Promote{
		Model: d.Model, Version: version, Stage: wire.Production, Rollback: c.Rollback,
		Force: c.Force, Admin: c.Admin, Reason: c.Reason,
	}
	if d.Forced != "" && version == d.Next {
		// An admin forced the rollout when it started.
		p.Force = true
		p.Admin = true
		p.Reason = d.Forced
	}
	if c.Rollback {
		return t.registryRollback(d, p)
	}
	_, _, err := t.checkPromotion(p)
	return &p, err
}

// checkWasInProduction returns an error unless a version is in the model's stack of production versions.
func (t *tx) checkWasInProduction(model string, version int) *wire.Error {
	if !slices.Contains(t.replayHistory(model).Past, version) {
		return refuseWith(wire.CodeConflict, "version %d of model %s was not in production before: promote it", version, model)
	}
	return nil
}

// registryRollback returns the change of the registry that goes with the rollback p of the traffic, or nil. Usually that is
// p itself. But the target may have kept its traffic after the registry had rolled it back. The registry then returns to
// its state before the rollout.
func (t *tx) registryRollback(d *wire.Deployment, p wire.Promote) (*wire.Promote, *wire.Error) {
	err := t.checkWasInProduction(d.Model, p.Version)
	if err == nil {
		return &p, nil
	}
	if t.level() < featurelevel.StandbyVersions {
		return nil, err
	}
	m := t.model(d.Model)
	if m.Production != d.Base() || m.Previous == 0 {
		return nil, nil
	}
	p.Version = m.Previous
	return &p, nil
}

// storeRoutes stores the new routes and the status that follows from them.
func (t *tx) storeRoutes(m trafficMove, c wire.MoveTraffic) {
	t.setDeployment(*m.from, func(d *wire.Deployment) {
		oldBase := d.Base()
		if len(d.Routes) == 0 && !d.KeepsDefault && t.level() >= featurelevel.DefaultModel {
			d.TrafficIndex = t.index
		}
		d.Routes = m.routes
		d.Moved = t.now
		d.Undone = c.Auto && c.Rollback && d.Returning == "" // the leader rolled back without a user's request
		d.Returning = ""
		if versionWithAllTraffic(d.Routes) == 0 {
			markShifting(d, oldBase, c)
		} else {
			finishRollout(d, oldBase, c)
		}
	})
	t.settleDefault()
}

// markShifting updates a deployment whose traffic is now split. oldBase is the version that served before the move.
func markShifting(d *wire.Deployment, oldBase int, c wire.MoveTraffic) {
	d.Status = wire.Shifting
	d.Reason = c.Reason
	d.Auto = d.Auto && c.Auto // once a user splits the traffic manually, the leader no longer moves it
	// A split has exactly two routes (see checkRoutes). The route that is not the old base is the incoming version.
	for _, r := range d.Routes {
		if r.Version != oldBase {
			d.Next = r.Version
		}
	}
}

// finishRollout updates a deployment in which one version now has all the traffic. oldBase is the version that served
// before the move, or 0.
func finishRollout(d *wire.Deployment, oldBase int, c wire.MoveTraffic) {
	d.Status = wire.Live
	d.Reason = c.Reason
	if oldBase != 0 && oldBase != versionWithAllTraffic(d.Routes) {
		d.Previous = oldBase
	}
	if c.Rollback {
		d.Status = wire.RolledBack
		d.Reason = rollbackReason(c)
		d.Previous = 0 // a second rollback must not undo the first
	}
	d.Next = 0
	clearRequest(d)
}

func rollbackReason(c wire.MoveTraffic) string {
	if c.Reason == "" {
		return "rolled back by hand"
	}
	return c.Reason
}

// dropVersion stops the replicas of a version that has no traffic. If that version was d.Next, the deployment gets the
// given status, or Ended if no version has traffic.
func (t *tx) dropVersion(d *wire.Deployment, version int, status wire.DeploymentStatus, reason string) {
	t.endReplicas(d.Jobs[version], reason)
	t.setDeployment(*d, func(d *wire.Deployment) {
		delete(d.Jobs, version)
		if d.Previous == version {
			d.Previous = 0
		}
		if d.Next != version {
			return
		}
		d.Next = 0
		clearRequest(d)
		d.Status = status
		d.Reason = fmt.Sprintf("version %d: %s", version, reason)
		d.Returning = ""
		if len(d.Routes) == 0 {
			d.Status = wire.Ended
		}
		if len(d.Routes) == 0 && !d.KeepsDefault {
			d.DefaultIndex = 0
		}
	})
	if d.Next == version {
		t.restoreReplicaCount(d.Model)
	}
}

// endReplicas stops the job whose tasks are a version's replicas.
func (t *tx) endReplicas(job, reason string) {
	if j := t.job(job); j != nil && !j.Status.Final() {
		t.endJob(j, wire.Stopped, reason)
	}
}
