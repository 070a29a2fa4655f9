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
	for _, b := range findBreaches(r.d.Spec, stats) {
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

// breach has the name of an exceeded threshold, and a description for the user.
type breach struct{ threshold, text string }

// findBreaches returns the thresholds that a version currently exceeds.
func findBreaches(spec jobfile.DeploySpec, s wire.LiveStats) []breach {
	var breaches []breach
	check := func(threshold, label string, value, limit float64) {
		if limit > 0 && value > limit {
			text := fmt.Sprintf("%s %.3g is above %.3g", label, value, limit)
			breaches = append(breaches, breach{threshold: threshold, text: text})
		}
	}
	if s.Requests >= minRequests {
		check("error_rate", "its error rate", s.ErrorRate(), spec.ErrorRate)
		check("p99_ms", "its p99 latency in ms", s.P99MS, spec.P99MS)
	}
	if text := shadow.Worse(s.Comparison, spec.Calibration); text != "" {
		breaches = append(breaches, breach{threshold: "calibration", text: text})
	}
	return breaches
}
