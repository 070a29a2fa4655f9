package rollout

import (
	"fmt"

	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/wire"
)

// Health is what the leader remembers between two calls of Decide. A new leader starts with the zero value. All times
// are in Unix milliseconds.
type Health struct {
	breaches map[Breach]int64 // when each current threshold breach began
	unused   map[string]int64 // when each version without traffic lost it, by the ID of the job that runs its replicas
}

// Breach identifies a threshold that a model version exceeds.
type Breach struct {
	Model   string
	Version int
	Bound   string
}

// minRequests is the minimum number of requests for checking a version's error rate and latency. With fewer requests,
// both thresholds count as met.
const minRequests = 10

// checkThresholds compares the live statistics of the version under evaluation with the deployment's thresholds. It
// sets r.breachText and r.overdue, and adds each breach to current. A breach that is already in last keeps its start
// time. A breach is overdue once it has lasted for the deployment's "for" period.
func (r *rollout) checkThresholds(live Live, last, current Health) {
	version, _ := r.d.Trial()
	if version == 0 {
		return
	}
	stats, ok := live(r.d.Model)[version]
	if !ok {
		return
	}

	minDuration := r.d.Spec.ForMS()
	for _, b := range r.findBreaches(stats, last) {
		key := Breach{Model: r.d.Model, Version: version, Bound: b.threshold}
		since, known := last.breaches[key]
		if !known {
			since = r.now
		}
		current.breaches[key] = since

		// Report the first breach that is overdue, or else the first breach.
		isOverdue := r.isDue(since + minDuration)
		if r.breachText == "" || (isOverdue && !r.overdue) {
			r.breachText = b.text
			r.overdue = isOverdue
		}
	}
}

// breachPeriod returns a suffix such as " for 5m" for a rollback message. It states how long a breach must last.
func (r *rollout) breachPeriod() string {
	if r.d.Spec.For == "" {
		return ""
	}
	return " for " + r.d.Spec.For
}

// breach has the name of an exceeded threshold, and a description for the user.
type breach struct{ threshold, text string }

// uncomparedLatency names the latency threshold while the previous version has no replica.
const uncomparedLatency = "p99_ms without comparison"

// findBreaches returns the checks that the version under evaluation currently fails.
func (r *rollout) findBreaches(s wire.LiveStats, last Health) []breach {
	spec := r.d.Spec
	exceeds := func(value, limit float64) bool { return s.Requests >= minRequests && limit > 0 && value > limit }
	var breaches []breach
	if exceeds(s.ErrorRate(), spec.ErrorRate) {
		text := fmt.Sprintf("its error rate %.3g is above %.3g%s", s.ErrorRate(), spec.ErrorRate, r.breachPeriod())
		breaches = append(breaches, breach{threshold: "error_rate", text: text})
	}
	if exceeds(s.P99MS, spec.P99MS) {
		if b, ok := r.latencyBreach(s, last); ok {
			breaches = append(breaches, b)
		}
	}
	if text := shadow.Worse(s.Comparison, spec.Calibration); text != "" { // it covers the whole rollout, so it states no period
		breaches = append(breaches, breach{threshold: "calibration", text: text})
	}
	return breaches
}

// latencyBreach returns the breach of a version that exceeds the latency threshold. ok is false unless the previous version
// is clearly cheaper or faster, or has no replica. The rollout then continues, because waiting would make neither version faster, and
// would postpone all later versions.
func (r *rollout) latencyBreach(s wire.LiveStats, last Health) (b breach, ok bool) {
	version, baseline := r.d.Trial()
	text := fmt.Sprintf("its p99 latency of %.1f ms is above %g ms%s", s.P99MS, r.d.Spec.P99MS, r.breachPeriod())

	// A rollback needs a replica to return to, so a rollback that became due without a replica stays due.
	since, known := last.breaches[Breach{Model: r.d.Model, Version: version, Bound: uncomparedLatency}]
	awaitedReplica := known && since+r.d.Spec.ForMS() <= r.now
	if awaitedReplica || len(r.v.Replicas(r.d.Model)[baseline]) == 0 {
		return breach{threshold: uncomparedLatency, text: text + "; the previous version had no replica for a comparison"}, true
	}

	cause := shadow.ExplainSlowness(s, baseline)
	return breach{threshold: "p99_ms", text: text + "; " + cause}, cause != ""
}
