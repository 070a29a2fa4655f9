package leader

import (
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
)

// The length of a rest grows with the number of deployed versions, like the cost of deciding.
const (
	restPerVersion = 20 * time.Millisecond
	maxRest        = 2 * time.Second
)

// rest is a period in which ticks only expire leases. The other decisions visit every deployment and schedule, which would
// keep the leader of an idle cluster with many courses busy. A state change, a timer or an unreachable replica still
// wakes the leader at once, so a rest delays only the decisions that poll, such as those about latencies and error rates.
type rest struct {
	until   time.Time
	changed <-chan struct{} // the result of state.Store.Changed before the last decisions
}

// newRest returns the rest that follows the leader's decisions. The leader rests only if nothing but replicas runs.
func newRest(v *state.View, changed <-chan struct{}) rest {
	var length time.Duration
	for _, j := range v.OpenJobs() {
		if j.Kind != string(stagekind.Serve) {
			return rest{}
		}
		length += restPerVersion
	}
	if length < tick {
		return rest{}
	}
	return rest{until: time.Now().Add(min(length, maxRest)), changed: changed}
}

// continues reports whether the rest is not over. changed is the current result of state.Store.Changed.
func (r rest) continues(changed <-chan struct{}) bool {
	return changed == r.changed && time.Now().Before(r.until)
}
