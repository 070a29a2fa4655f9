package state

import (
	"maps"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// stopDeployment stops the replicas of a version that has no traffic, or the whole deployment if c.Version is 0.
func (t *tx) stopDeployment(c wire.StopDeployment) (string, *wire.Error) {
	d, err := t.checkDeployment(c.Model, c.CheckIndex)
	if err != nil {
		return "", err
	}
	reason := c.Reason
	if reason == "" {
		reason = "stopped by hand"
	}
	isDecision := c.ByUser && t.tracksDecisions()
	switch {
	case c.Version == 0 && isDecision && !d.Stopped: // also after a failed rollout, which the next run would repeat
		t.stopAllVersions(d, reason)
	case c.Version == 0 && d.Status == wire.Ended:
		return "", refuseWith(wire.CodeConflict, "model %s is not deployed any more", c.Model)
	case c.Version == 0:
		t.stopAllVersions(d, reason)
	case d.Jobs[c.Version] == "":
		return "", refuseUndeployed(c.Model, c.Version)
	case d.Share(c.Version) > 0:
		return "", refuseWith(wire.CodeConflict, "version %d of model %s has traffic: move that first", c.Version, c.Model)
	default:
		t.dropVersion(d, c.Version, wire.Live, reason)
	}
	if isDecision {
		t.recordStop(d, c.Version, reason)
	}
	return c.Model, nil
}

// stopAllVersions stops all replicas and ends the deployment.
func (t *tx) stopAllVersions(d *wire.Deployment, reason string) {
	for _, version := range slices.Sorted(maps.Keys(d.Jobs)) {
		t.endReplicas(d.Jobs[version], reason)
	}
	t.recordStoppedTraffic(d, reason)
	isDefault := t.view().DefaultModel(nil) == d.Model
	t.setDeployment(*d, func(d *wire.Deployment) {
		if len(d.Routes) > 0 && t.level() >= featurelevel.StoppedDefaults {
			d.StopIndex = t.index
			d.KeepsDefault = isDefault
		}
		d.Status = wire.Ended
		d.Reason = reason
		d.Moved = t.now
		d.Undone = false
		d.Routes = nil
		d.Jobs = map[int]string{}
		d.Next = 0
		d.Previous = 0
		clearRequest(d)
		if !d.KeepsDefault {
			d.TrafficIndex = 0
			d.DefaultIndex = 0
		}
	})
	t.settleDefault()
}
