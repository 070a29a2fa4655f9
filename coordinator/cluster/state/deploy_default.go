package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// DefaultOrder lists the active deployments in order of precedence. The first is the default, which serves requests
// that name no model. The second takes over if the first ends.
//
// Deployments with traffic come first, so that a deployment that is still starting never takes requests from another.
// Ties go first to the deployment that was most recently made the default explicitly, and then to the deployment that
// has had traffic the longest. The order depends only on the log, so it is the same on all coordinators.
func (v *View) DefaultOrder(w *Watch) []*wire.Deployment {
	active := slices.DeleteFunc(v.Deployments(w), func(d *wire.Deployment) bool { return d.Status == wire.Ended })
	slices.SortStableFunc(active, comparePrecedence)
	return active
}

// comparePrecedence orders deployments as described at DefaultOrder.
func comparePrecedence(a, b *wire.Deployment) int {
	switch {
	case len(a.Routes) > 0 && len(b.Routes) == 0:
		return -1
	case len(a.Routes) == 0 && len(b.Routes) > 0:
		return 1
	}
	return cmp.Or(
		cmp.Compare(b.DefaultIndex, a.DefaultIndex),
		cmp.Compare(trafficSince(a), trafficSince(b)),
	)
}

// trafficSince returns the log index at which a deployment first got traffic. If that was not recorded, it returns the
// index at which the deployment was created.
func trafficSince(d *wire.Deployment) uint64 { return cmp.Or(d.TrafficIndex, d.CreateIndex) }

// makesDefault reports whether a command makes its model the default. It is always false below LevelDefaultModel,
// because coordinators that run the previous release would not store the default.
func (t *tx) makesDefault(c wire.StartDeployment) bool {
	return c.Default && t.level() >= featurelevel.DefaultModel
}
