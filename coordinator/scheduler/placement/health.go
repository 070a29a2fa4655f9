package placement

import (
	"fmt"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/shadow"
	"cohort/coordinator/wire"
)

// Health is what the leader remembers between two calls of Rollout. A new leader starts with the zero value. All times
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

// checkThresholds compares the live statistics of the version under evaluation with the deployment's thresholds, and sets
// r.breachText and r.overdue. It adds each breach to current, keeping the start time from the previous check (last)
// if there is one.
func (r *rollout) checkThresholds(live Live, last, current Health) {
	version, _ := r.d.Trial()
	if version == 0 {
		return
	}
	stats, ok := live(r.d.Model)[version]
	if !ok {
		return
	}
	wait := r.d.Spec.ForMS()
	for _, b := range findBreaches(r.d.Spec, stats) {
		key := Breach{Model: r.d.Model, Version: version, Bound: b.threshold}
		since, known := last.breaches[key]
		if !known {
			since = r.now
		}
		current.breaches[key] = since
		if over := r.isDue(since + wait); r.breachText == "" || (over && !r.overdue) {
			r.breachText = b.text
			r.overdue = over
			if b.threshold != "calibration" { // the calibration check covers the whole rollout, so its message omits the period
				r.breachText += r.breachPeriod()
			}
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

type breach struct{ threshold, text string }

// findBreaches returns the thresholds that a version currently exceeds.
func findBreaches(spec jobfile.DeploySpec, s wire.LiveStats) []breach {
	var broken []breach
	check := func(bound, what string, value, threshold float64, known bool) {
		if known && threshold > 0 && value > threshold {
			broken = append(broken, breach{bound, fmt.Sprintf("%s %.3g is above %.3g", what, value, threshold)})
		}
	}
	check("error_rate", "its error rate", s.ErrorRate(), spec.ErrorRate, s.Requests >= minRequests)
	check("p99_ms", "its p99 latency in ms", s.P99MS, spec.P99MS, s.Requests >= minRequests)
	if text := shadow.Worse(s.Comparison, spec.Calibration); text != "" {
		broken = append(broken, breach{"calibration", text})
	}
	return broken
}
