package routes

import (
	"cmp"
	"fmt"
	"net/http"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// rollBackModel rolls production back, and cancels other versions' rollouts. If it rolls back the serving version, the traffic follows.
// If the request names no version while a canary has traffic, it cancels only that canary.
//
// Both move in one write if the target has a ready replica. Otherwise the registry changes first, so that the rolled-back version is
// blocked at once, and a client that reads the production version after the response finds the target.
func (a *api) rollBackModel(r *http.Request, q wire.Promote) (wire.Outcome, error) {
	q.Model = r.PathValue("model")
	q.Rollback = true
	view := a.State.Read()
	m, ok := view.Model(nil, q.Model)
	if !ok {
		return wire.Outcome{}, modelNotFound(view, q.Model)
	}
	d, isDeployed := view.Deployment(nil, q.Model)
	isCurrent := q.CheckIndex == 0 || q.CheckIndex == m.ModifyIndex
	hasCanary := isDeployed && d.Share(d.Next) > 0
	if hasCanary && isCurrent && q.Version == 0 && !q.Traffic {
		return a.rollBack(r, wire.TrafficRequest{Reason: q.Reason, CheckIndex: d.ModifyIndex})
	}

	q.Version = cmp.Or(q.Version, view.RegistryRollbackTarget(m))
	if isDeployed && isCurrent && isReadyStandby(view, d, q.Version) && view.RollsBack(q.Model, q.Version, d.Base()) {
		return a.rollBack(r, wire.TrafficRequest{Version: q.Version, Reason: q.Reason, CheckIndex: d.ModifyIndex})
	}
	out, err := a.proposePromotion(r, q)
	if err != nil {
		return out, err
	}
	note, err := a.returnTrafficToProduction(r, q)
	if err != nil {
		return out, fmt.Errorf("the registry was rolled back, but the traffic has not moved: %w", err)
	}
	out.Note = cmp.Or(note, out.Note)
	return out, nil
}

// isReadyStandby reports whether a rollback of the deployment would give a version all traffic immediately.
func isReadyStandby(v *state.View, d *wire.Deployment, version int) bool {
	return d.Next == 0 && d.Previous == version && len(v.Replicas(d.Model)[version]) > 0
}

// returnTrafficToProduction completes the registry rollback q. It cancels another version's rollout, which the note then names. It
// moves the traffic if the serving version is rolled back, or if q asks for that.
func (a *api) returnTrafficToProduction(r *http.Request, q wire.Promote) (note string, err error) {
	view := a.State.Read()
	m, exists := view.Model(nil, q.Model)
	d, isDeployed := view.Deployment(nil, q.Model)
	if !exists || !isDeployed {
		return "", nil
	}
	movesTraffic := lagsBehindRollback(d, m, q.Traffic)
	if !movesTraffic && (d.Next == 0 || d.Next == m.Production) {
		return "", nil
	}
	// The request ID belongs to the registry's write. The following writes need none, because they follow from the current state.
	r = r.Clone(r.Context())
	r.Header.Del(wire.HeaderRequest)

	if d.Next == m.Production && len(view.Replicas(q.Model)[d.Next]) > 0 { // the target is being rolled out: skip the remaining steps
		routes := []wire.Route{{Version: d.Next, Percent: 100}}
		_, err := a.propose(r, wire.CmdMoveTraffic, wire.MoveTraffic{Model: q.Model, Routes: routes, Reason: q.Reason})
		return "", err
	}
	if d.Next != 0 && d.Returning == "" {
		if _, err := a.rollBack(r, wire.TrafficRequest{Reason: q.Reason, CheckIndex: d.ModifyIndex}); err != nil {
			return "", err
		}
		note = fmt.Sprintf("the rollout of %s@%d was cancelled", q.Model, d.Next)
	}
	if !movesTraffic || d.Base() == m.Production {
		return note, nil
	}
	if isReadyStandby(view, d, m.Production) {
		_, err = a.rollBack(r, wire.TrafficRequest{Version: m.Production, Reason: q.Reason})
	} else {
		_, err = a.startReplicas(r, wire.DeployRequest{Version: m.Production, Auto: true, Reason: q.Reason}, true)
	}
	return note, err
}

// lagsBehindRollback reports whether the traffic must still be sent to the production version after a rollback in the registry.
// movesAllTraffic is wire.Promote.Traffic.
func lagsBehindRollback(d *wire.Deployment, m *wire.Model, movesAllTraffic bool) bool {
	isReturning := d.Returning != "" && d.Next == m.Production
	if len(d.Routes) == 0 || d.Share(m.Production) == 100 || isReturning {
		return false
	}
	return movesAllTraffic || m.IsRolledBack(d.Base())
}
