package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// DefaultOrder lists the deployments that have not ended. The first one is the default: it answers
// requests that name no model. The second one takes over when the first one ends.
//
// Deployments with traffic come first, so that one that only starts takes requests from nobody. Of these,
// the one that somebody made the default last comes first, and then those that have had traffic for longest.
// All coordinators have the same order, since it follows from the log alone.
func (v *View) DefaultOrder(w *Watch) []*wire.Deployment {
	all := slices.DeleteFunc(v.Deployments(w), func(d *wire.Deployment) bool { return d.Status == wire.Ended })
	slices.SortStableFunc(all, func(a, b *wire.Deployment) int {
		return cmp.Or(
			cmp.Compare(min(len(b.Routes), 1), min(len(a.Routes), 1)),
			cmp.Compare(b.DefaultIndex, a.DefaultIndex),
			cmp.Compare(trafficSince(a), trafficSince(b)),
		)
	})
	return all
}

// trafficSince returns the log index since which a deployment has had traffic, or the one at which it was
// first started if that is all that is known.
func trafficSince(d *wire.Deployment) uint64 { return cmp.Or(d.TrafficIndex, d.CreateIndex) }

// makesDefault reports whether a command makes its model the default. Below LevelDefaultModel none does,
// because replicas of the release before would not store it.
func (t *tx) makesDefault(c wire.StartDeployment) bool {
	return c.Default && t.level() >= wire.LevelDefaultModel
}
